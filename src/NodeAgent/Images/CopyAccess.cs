using System.Text;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Images;

/// <summary>
/// Keeps a node's copy of a private image to the pods whose login has pulled it. Any other pod asks the registry first.
/// Source: Kubernetes, KEP-2535.
/// </summary>
static class CopyAccess
{
    /// <summary>A pod with an older one asks the registry again.</summary>
    const int MaxLogins = 16;

    public static bool IsOpenTo(this NamedImage copy, PullRequest request) =>
        copy.Logins is not { } logins
        || request.Running?.EndsWith(copy.ManifestDigest, StringComparison.Ordinal) == true
        || request.Secrets.Any(secret => logins.Contains(Hash(secret.DockerConfig), StringComparison.Ordinal));

    /// <returns>The <see cref="NamedImage.Logins"/> after a pull.</returns>
    /// <param name="login">The content of the Secret that the registry accepted; null if none was needed.</param>
    public static string? After(NamedImage? before, Digest pulled, string? login)
    {
        var same = before?.ManifestDigest == $"{pulled}" ? before : null;
        return login is null || same is { Logins: null }
            ? null
            : string.Join(' ', (same?.Logins?.Split(' ') ?? []).Union([Hash(login)]).TakeLast(MaxLogins));
    }

    static string Hash(string login) => Digest.Of(Encoding.UTF8.GetBytes(login)).Hex;
}
