using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Storage;

namespace Orchestrator.Cli.Commands;

/// <summary>Names the data that a command will destroy, and asks first on a terminal.</summary>
static class DataPrompt
{
    public static Option<bool> Option() => new("--yes", "-y") { Description = Confirmation.OptionHelp };

    /// <summary>Prints the effects as warnings. Without any, nothing is asked.</summary>
    /// <param name="warnings">Also given the response's warnings, it prints none twice.</param>
    /// <exception cref="CliException">The user declined.</exception>
    public static void Confirm(IReadOnlyCollection<string> effects, bool yes, Warnings? warnings = null)
    {
        warnings ??= new();
        foreach (var effect in effects)
            warnings.Print(effect);
        if (effects.Count > 0 && Confirmation.IsNeeded(yes) && !Confirmation.Ask())
            throw new CliException("cancelled");
    }

    /// <summary>Those of a dry run's warnings that are about data.</summary>
    public static List<string> Losses(IEnumerable<string> warnings) =>
        [.. warnings.Where(each => each.StartsWith(VolumeAnnotations.DataWarning, StringComparison.Ordinal))];

    /// <returns>Null if the server is of an earlier release, and can't tell.</returns>
    public static async Task<IReadOnlyCollection<string>?> OfDeleteAsync(
        ClusterConnection cluster,
        IEnumerable<ResourceKey> keys,
        bool orphan,
        CancellationToken token
    )
    {
        PlanDeleteRequest request = new()
        {
            Orphan = orphan,
            Objects = { keys.Select(key => new ObjectName { Kind = key.Kind, Namespace = key.Namespace, Name = key.Name }) },
        };
        try
        {
            return (await cluster.AskInventoryAsync(client => client.PlanDeleteAsync(request, cancellationToken: token))).Effects;
        }
        catch (RpcException old) when (old.StatusCode == StatusCode.Unimplemented)
        {
            return null;
        }
    }
}
