using Orchestrator.Oci;

namespace Orchestrator.Registry;

enum RegistryEndpoint
{
    Version,
    Catalog,
    Tags,
    Manifest,
    Blob,
    Referrers,

    /// <summary>Where an upload is started.</summary>
    Uploads,
    Upload,

    /// <summary>One server's own copy of a blob, for the other servers.</summary>
    Replica,
}

/// <summary>A path below /v2/. It is read from its end, since a repository may be called <c>blobs/tags</c>.</summary>
/// <param name="Name">The tag, digest or upload id, not validated.</param>
sealed record RegistryRoute(RegistryEndpoint Endpoint, string Repository = "", string Name = "")
{
    /// <exception cref="RegistryException">There is no such endpoint, or the repository's name is invalid.</exception>
    public static RegistryRoute Parse(string path)
    {
        var segments = path.Split('/');
        return segments switch
        {
            ["", "v2"] or ["", "v2", ""] => new(RegistryEndpoint.Version),
            ["", "v2", "_catalog"] => new(RegistryEndpoint.Catalog),
            ["", "v2", "_replicas", var digest] => new(RegistryEndpoint.Replica, "", digest),
            ["", "v2", _, .., "tags", "list"] => In(2, RegistryEndpoint.Tags, ""),
            ["", "v2", _, .., "blobs", "uploads"] => In(2, RegistryEndpoint.Uploads, ""),
            ["", "v2", _, .., "blobs", "uploads", ""] => In(3, RegistryEndpoint.Uploads, ""),
            ["", "v2", _, .., "blobs", "uploads", var id] => In(3, RegistryEndpoint.Upload, id),
            ["", "v2", _, .., "manifests", var reference] => In(2, RegistryEndpoint.Manifest, reference),
            ["", "v2", _, .., "blobs", var digest] => In(2, RegistryEndpoint.Blob, digest),
            ["", "v2", _, .., "referrers", var digest] => In(2, RegistryEndpoint.Referrers, digest),
            _ => throw new RegistryException(404, "UNSUPPORTED", "the registry has no such endpoint"),
        };

        RegistryRoute In(int tail, RegistryEndpoint endpoint, string name) =>
            string.Join('/', segments[2..^tail]) is var repository && RepositoryNames.IsRepository(repository)
                ? new(endpoint, repository, name)
                : throw new RegistryException(
                    400,
                    "NAME_INVALID",
                    "a repository's name has up to 255 lower-case letters and digits, separated by . _ - or /"
                );
    }

    /// <exception cref="RegistryException">It is none.</exception>
    public static ContentDigest DigestOf(string? text) =>
        ContentDigest.TryParse(text, out var digest)
            ? digest
            : throw new RegistryException(400, "DIGEST_INVALID", $"\"{text}\" is not a sha256 or sha512 digest");
}
