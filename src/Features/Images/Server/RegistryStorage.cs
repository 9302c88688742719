using Orchestrator.Model.Values;

namespace Orchestrator.Registry;

/// <summary>Where a server keeps the blobs of the cluster's registry, and how many bytes it accepts.</summary>
public sealed record RegistryStorage(string Directory)
{
    /// <summary>
    /// Null for a quarter of the file system, which leaves room for the log and a node's unpacked images.
    /// </summary>
    public long? QuotaBytes { get; init; }

    /// <summary>Free space that no blob may take. Null for 5 % of the file system, from 96 MiB to 1 GiB.</summary>
    public long? MinFreeBytes { get; init; }

    /// <summary>Null keeps all tags.</summary>
    public TagRetention? Retention { get; init; }

    /// <summary>Null unless it is a quantity of whole bytes: 500m is half a byte, and surely meant as 500M.</summary>
    public static long? ParseQuota(string text) =>
        Quantity.TryParse(text, out var size) && size.Value >= 0 && size.Value == size.Units ? size.Units : null;
}
