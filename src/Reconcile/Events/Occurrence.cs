using Orchestrator.Model.Events;
using Orchestrator.Model.Meta;

namespace Orchestrator.Reconcile.Events;

/// <summary>Something that happened to an object, before it is stored as an Event.</summary>
/// <param name="Component">Who does this upstream, such as <c>kubelet</c>: clients filter by these names.</param>
public sealed record Occurrence(Resource Subject, string Component, string Type, string Reason, string Message)
{
    /// <summary>The node, for what an agent did.</summary>
    public string? Host { get; init; }

    /// <summary>The container, as <c>spec.containers{name}</c>.</summary>
    public string? FieldPath { get; init; }

    public DateTimeOffset Time { get; init; }

    public bool IsWarning => Type == EventView.Warning;

    internal static Occurrence Normal(Resource subject, string component, string reason, string message) =>
        new(subject, component, EventView.Normal, reason, message);

    internal static Occurrence Warning(Resource subject, string component, string reason, string message) =>
        new(subject, component, EventView.Warning, reason, message);
}
