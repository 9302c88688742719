namespace Orchestrator.Oci.Client;

/// <summary>A server that has the images of another registry.</summary>
/// <param name="Registry">As in image names, or "*" for all.</param>
/// <param name="Url">Its path, if any, is put before each repository, as a proxy project of Harbor needs it.</param>
public sealed record RegistryMirror(string Registry, Uri Url)
{
    /// <summary>Reads REGISTRY=URL.</summary>
    /// <exception cref="FormatException">It is not of that form.</exception>
    public static RegistryMirror Parse(string text) =>
        text.Split('=', 2) is [{ Length: > 0 } registry, var address]
        && !registry.Contains('/', StringComparison.Ordinal)
        && Uri.TryCreate(address, UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }
            ? new RegistryMirror(registry is "index.docker.io" or "registry-1.docker.io" ? "docker.io" : registry, url)
            : throw new FormatException(
                "expected REGISTRY=URL without a password or query, such as docker.io=https://mirror.example"
            );

    public bool Serves(ImageName name) => Registry == "*" || Registry == name.Registry;

    public string RepositoryOf(ImageName name)
    {
        var prefix = Url.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return string.Join('/', [.. prefix is ["v2", .. var rest] ? rest : prefix, name.Repository]);
    }
}
