namespace Orchestrator.Model.Meta;

/// <summary>Kinds that change every few seconds and that nobody wants back. They stay out of history and rollback.</summary>
public static class TransientKinds
{
    public const string Event = "Event";

    public const string Lease = "Lease.coordination.k8s.io";

    public static IReadOnlyList<string> All { get; } = [Event, Lease];

    public static bool Has(ResourceKey key) => key.Kind is Event or Lease;
}
