using System.Globalization;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.Registry;

/// <summary>A rejected request. Its reason is an error code of the distribution specification.</summary>
sealed class RegistryException(int status, string code, string message) : ApiException(status, code, message)
{
    public static RegistryException BlobUnknown(string repository, object digest) =>
        new(404, "BLOB_UNKNOWN", $"repository {repository} has no blob {digest}");

    public static RegistryException ManifestUnknown(string repository, string reference) =>
        new(
            404,
            "MANIFEST_UNKNOWN",
            $"the cluster's registry has no image {RepositoryNames.Display(repository, reference)}"
        );

    public static RegistryException DigestMismatch(object wanted, object found) =>
        new(400, "DIGEST_INVALID", $"the content does not match its digest: expected {wanted}, got {found}");

    /// <summary>No 5xx, which clients would retry.</summary>
    public static RegistryException OverQuota(long needed, long used, long quota) =>
        new(
            413,
            "DENIED",
            $"the registry's quota of {Size(quota)} is exceeded: {Size(used)} are used and {Size(needed)} more are "
                + "needed; free space with `orch image rm` and `orch image prune`, or raise --registry-quota"
        );

    public static RegistryException Retry(string why) => new(503, "UNAVAILABLE", why) { RetryAfterSeconds = 1 };

    public static string Size(long bytes) =>
        string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 20):0.#} MiB");
}
