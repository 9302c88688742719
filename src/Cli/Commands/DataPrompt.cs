using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Storage;

namespace Orchestrator.Cli.Commands;

/// <summary>Names the data that a command will destroy, and asks first on a terminal.</summary>
static class DataPrompt
{
    public static Option<bool> Option() => new("--yes", "-y") { Description = Confirmation.OptionHelp };

    public static Option<bool> RequiredOption() => new("--yes", "-y") { Description = Confirmation.RequiredHelp };

    /// <summary>For a loss that can't be undone.</summary>
    /// <exception cref="CliException">The user declined, or there is no terminal to ask.</exception>
    public static void Require(bool yes)
    {
        if (Confirmation.Require(yes) is { } refusal)
            throw new CliException(refusal);
    }

    /// <summary>Prints the effects as warnings. Without any, nothing is asked.</summary>
    /// <param name="warnings">Also given the response's warnings, it prints none twice.</param>
    /// <exception cref="CliException">The user declined.</exception>
    public static void Confirm(IReadOnlyCollection<string> effects, bool yes, Warnings? warnings = null)
    {
        warnings ??= new();
        foreach (var effect in effects)
            warnings.Print(effect);
        if (effects.Count > 0)
            Ask(yes);
    }

    /// <exception cref="CliException">The user declined.</exception>
    public static void Ask(bool yes)
    {
        if (Confirmation.IsNeeded(yes) && !Confirmation.Ask())
            throw new CliException("cancelled");
    }

    /// <summary>Those of a dry run's warnings that are about data.</summary>
    public static List<string> Losses(IEnumerable<string> warnings) =>
        [.. warnings.Where(each => each.StartsWith(VolumeAnnotations.DataWarning, StringComparison.Ordinal))];

    /// <summary>On a terminal, tries a patch of a kind that can destroy data as a dry run, and asks if it would.</summary>
    public static async Task ConfirmPatchAsync(
        ClusterConnection cluster,
        PatchRequest patch,
        bool yes,
        Warnings warnings,
        CancellationToken token
    )
    {
        if (patch.DryRun || !CanDestroyData(patch.Kind) || !Confirmation.IsNeeded(yes))
            return;
        PatchRequest trial = new(patch) { DryRun = true, RequestId = "" };
        try
        {
            var reply = await cluster.AskAsync(client =>
                client.PatchAsync(trial, cancellationToken: token).ResponseAsync
            );
            Confirm(Losses(reply.Warnings), yes, warnings);
        }
        catch (RpcException denied) when (denied.StatusCode is StatusCode.PermissionDenied)
        {
            // A user may have the right to scale and not to patch. The write itself warns, or fails the same way.
        }
    }

    /// <summary>Whether an update of this kind can: a scale-down, or a reclaim policy.</summary>
    public static bool CanDestroyData(string kind) =>
        kind is Model.Workloads.StatefulSet.KindName or PersistentVolume.KindName;

    public static async Task<IReadOnlyCollection<string>> OfDeleteAsync(
        ClusterConnection cluster,
        IEnumerable<ResourceKey> keys,
        bool orphan,
        CancellationToken token
    )
    {
        List<string> losses = [];
        foreach (var volumes in CliModules.All.OfType<IVolumeCare>())
            losses.AddRange(await volumes.LossesAsync(cluster, keys, orphan, token));
        return losses;
    }
}
