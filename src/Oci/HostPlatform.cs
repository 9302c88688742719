using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Orchestrator.Oci;

/// <summary>Which images this machine can run (image-spec, image-index.md, "Platform Variants").</summary>
public static class HostPlatform
{
    public const string Os = "linux";

    /// <summary>As images name it: Go's GOARCH.</summary>
    public static string Architecture { get; } =
        RuntimeInformation.OSArchitecture switch
        {
            System.Runtime.InteropServices.Architecture.X64 => "amd64",
            var other => other.ToString().ToLowerInvariant(),
        };

    /// <summary>The entry of an index for this machine, or for one of another architecture.</summary>
    /// <exception cref="ImageException">There is none.</exception>
    public static Descriptor Choose(ManifestDocument index, string name, string? architecture = null)
    {
        var entries = index.Manifests ?? [];
        // The baseline variant comes first, so that all nodes of a cluster run the same manifest.
        return entries
            .Where(entry => entry.Platform is { } platform && Runs(platform, architecture))
            .MinBy(entry => Level(entry.Platform?.Variant))
            ?? (entries is [{ Platform: null } only] ? only : null)
            ?? throw new ImageException(
                ImageFault.NotFound,
                $"image {name} has no variant for {Os}/{architecture ?? Architecture}, only for "
                    + string.Join(", ", entries.Select(entry => entry.Platform))
            )
            {
                IsForOtherPlatform = true,
            };
    }

    /// <summary>A field that is left out matches any machine.</summary>
    public static bool Runs(Platform platform, string? architecture = null) =>
        platform.Os is null or "" or Os
        && (platform.Architecture is null or "" || platform.Architecture == (architecture ?? Architecture))
        && ((architecture ?? Architecture) != "amd64" || Level(platform.Variant) <= HighestLevel());

    static int Level(string? variant) =>
        variant switch
        {
            null or "" => 1,
            ['v', >= '1' and <= '9' and var level] => level - '0',
            _ => int.MaxValue,
        };

    // The x86-64 psABI's microarchitecture levels, by the CPUID bits that tell them apart.
    static int HighestLevel()
    {
        const int Sse42 = 1 << 20;
        const int Avx2 = 1 << 5;
        const int Avx512 = (1 << 16) | (1 << 17) | (1 << 28) | (1 << 30) | (1 << 31);
        if (!X86Base.IsSupported || (X86Base.CpuId(1, 0).Ecx & Sse42) == 0)
            return 1;
        var extended = X86Base.CpuId(7, 0).Ebx;
        if ((extended & Avx2) == 0)
            return 2;
        return (extended & Avx512) == Avx512 ? 4 : 3;
    }
}
