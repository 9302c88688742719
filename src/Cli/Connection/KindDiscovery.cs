using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Connection;

/// <summary>Asks the cluster for its custom kinds: at most once a command, and not at all if the built-in kinds do.</summary>
static class KindDiscovery
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    static readonly AsyncLocal<Lazy<(ResourceRegistry? Kinds, string? Failure)>?> OfCommand = new();

    /// <summary>Null outside of a command. Only the built-in ones if it could not be asked.</summary>
    public static ResourceRegistry? Kinds => OfCommand.Value?.Value.Kinds;

    /// <summary>Why the cluster could not be asked, if that was tried.</summary>
    public static string? Failure => OfCommand.Value is { IsValueCreated: true } asked ? asked.Value.Failure : null;

    // It blocks, because kinds are looked up while arguments and manifests are parsed.
    public static void Use(Func<ClusterConnection> connect) =>
        OfCommand.Value = new(() => Task.Run(() => AskAsync(connect)).GetAwaiter().GetResult());

    static async Task<(ResourceRegistry?, string?)> AskAsync(Func<ClusterConnection> connect)
    {
        try
        {
            using var cluster = connect();
            var reply = await cluster.AskAsync(client =>
                client.CustomKindsAsync(new CustomKindsRequest(), deadline: DateTime.UtcNow + Timeout).ResponseAsync
            );
            return (BuiltInResources.Registry.WithCrds(reply.Definitions.Select(each => each.ToResource())), null);
        }
        catch (CliException unreachable)
        {
            return (BuiltInResources.Registry, unreachable.Message); // mistakes in manifests are found without a cluster too
        }
    }
}
