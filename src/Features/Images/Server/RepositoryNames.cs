using System.Text.RegularExpressions;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>The grammar of repositories and tags (distribution specification, "Pulling manifests").</summary>
static partial class RepositoryNames
{
    const int MaxLength = 255;

    public static bool IsRepository(string text) => text.Length <= MaxLength && RepositoryPattern().IsMatch(text);

    public static bool IsTag(string text) => TagPattern().IsMatch(text);

    /// <exception cref="RegistryException">No repository can have this name.</exception>
    public static string Of(ImageName name) =>
        name.ClusterRepository is { } repository && IsRepository(repository)
            ? repository
            : throw new RegistryException(400, "NAME_INVALID", $"the cluster's registry can't store the name {name}");

    /// <summary>As a pod names the image: the reverse of <see cref="ImageName.ClusterRepository"/>.</summary>
    public static string Display(string repository, string reference) =>
        HostAndPort().Replace(repository, "$1:$2/")
        + (reference.Contains(':', StringComparison.Ordinal) ? '@' : ':')
        + reference;

    [GeneratedRegex(@"\A[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*(/[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*)*\z")]
    private static partial Regex RepositoryPattern();

    [GeneratedRegex(@"\A[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}\z")]
    private static partial Regex TagPattern();

    [GeneratedRegex(@"\A([a-z0-9.-]+)__([0-9]{1,5})/")]
    private static partial Regex HostAndPort();
}
