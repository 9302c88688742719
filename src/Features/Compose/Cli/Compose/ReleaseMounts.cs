using Orchestrator.Cli.Commands.Applications.Images;
using Orchestrator.Compose.Conversion;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>How a deploy's copy to claims differs from that of <c>up</c>: it has a number, and leaves files out.</summary>
/// <param name="Directory">The project's.</param>
sealed record ReleaseMounts(int Number, OmittedFiles Omitted, string Directory)
{
    /// <summary>Where a service can write, what Git ignores is the developer's own data. A mounted file is always copied.</summary>
    /// <param name="mounts">All of one claim.</param>
    /// <returns>Whether a path of the claim is left out; for the empty one, whether all are.</returns>
    public Func<string, bool> FilterOf(BindClaim claim, IReadOnlyList<SyncedMount> mounts)
    {
        LocalFiles files = new();
        var named = mounts
            .Select(each => each.Part)
            .Where(part => File.Exists(SlashPath.Join(claim.Path, part)))
            .ToList();
        var isWritten = mounts.Any(each => !each.IsReadOnly);
        var omits = Omitted.Below(claim.Path, named, isWritten);
        var inProject = SlashPath.GetRelativePath(files.RealPath(Directory), OmittedFiles.InRealParent(claim.Path));
        PosixPath.Clean(inProject, out var isOutside);
        var isOmitted =
            isWritten
            && !isOutside
            && !Path.IsPathRooted(inProject)
            && System.IO.Directory.Exists(claim.Path)
            && Omitted.Below(Directory, [])(PosixPath.Clean(inProject));
        return isOmitted ? path => !named.Exists(part => IsWithin(part, path)) : omits;
    }

    /// <summary>Whether a path of a claim is another or below it.</summary>
    public static bool IsWithin(string path, string top) =>
        top.Length == 0 || $"{path}/".StartsWith($"{top}/", StringComparison.Ordinal);
}
