using Orchestrator.Model.Storage;

namespace Orchestrator.Compose.Conversion;

/// <summary>The claim that stands for a mounted path, where no node has the project's directory.</summary>
/// <param name="Path">On this machine.</param>
/// <param name="Key">The path as it is in every checkout: from the project, or from <c>~</c>.</param>
/// <param name="IsBare">The claim's root is the directory, as release 0.2 and <c>convert</c> have it.</param>
public sealed record BindClaim(string Path, string Key, bool IsBare)
{
    public const string PathAnnotation = "compose.orchestrator/path";

    /// <summary>On a bare claim, whose key starts from the project: the path from <c>~</c>, if the file has it so.</summary>
    public const string HomePathAnnotation = "compose.orchestrator/home-path";

    internal const string BarePrefix = "bind.";

    const string Prefix = "files.";

    public string Name => IsBare ? BarePrefix + Suffix : IndexClaim;

    /// <summary>Where the file or directory is in the claim.</summary>
    public string SubPath => IsBare ? "" : "content";

    /// <summary>Holds the list of what was copied, out of the service's sight. A bare claim needs a second one for that.</summary>
    public string IndexClaim => Prefix + Suffix;

    string Suffix => $"{ComposeNames.ObjectName(Key)}-{ComposeNames.Hash(Key)}";

    /// <summary>Without its path on any machine. Null unless the claim and its index are among these.</summary>
    public static BindClaim? Find(string name, IReadOnlyList<PersistentVolumeClaim> claims) =>
        claims
            .Select(each => each.Metadata.Annotations.GetValueOrDefault(PathAnnotation))
            .OfType<string>()
            .Select(key => new BindClaim("", key, IsBare: name.StartsWith(BarePrefix, StringComparison.Ordinal)))
            .FirstOrDefault(found =>
                found.Name == name
                && claims.Any(each => each.Name == name)
                && claims.Any(each => each.Name == found.IndexClaim)
            );

    public static bool IsName(string claim) =>
        (claim.StartsWith(BarePrefix, StringComparison.Ordinal) || claim.StartsWith(Prefix, StringComparison.Ordinal))
        && claim is [.., '-', _, _, _, _, _, _];
}

/// <summary>A claim that <c>up</c> brings the project's files to.</summary>
/// <param name="Inner">Paths in it whose content other claims hold.</param>
public sealed record SyncedMount(BindClaim Claim, bool IsReadOnly, IReadOnlyList<string> Inner)
{
    /// <summary>The path in the claim that is mounted; empty for all of it.</summary>
    public string Part { get; init; } = "";
}

/// <summary>The project's directory on a node.</summary>
/// <param name="Node">Its host name label.</param>
/// <param name="IsHere">False if the command runs from another checkout.</param>
public sealed record ProjectHome(string Node, string Directory, string UserHome, bool IsHere);
