using System.Formats.Tar;
using System.Text.Json.Nodes;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Cri.Protocol;
using Orchestrator.NodeAgent.Images;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>
/// Gives containerd copies of the node's images. It never pulls, so the cluster's registry, pull secrets and mirrors work
/// as on any node. A copy has only the layers: the agent has applied the image's command, user and volumes.
/// </summary>
sealed class CriImages(CriClient client)
{
    /// <summary>A name that never resolves (RFC 6761).</summary>
    const string Prefix = "orch.invalid/";

    readonly KeyedLock<string> _uploading = new();

    /// <returns>The name of the copy.</returns>
    public async Task<string> EnsureAsync(LocalImage image, BlobStore blobs, CancellationToken cancel)
    {
        var name = $"{Prefix}{image.Name.Repository}:{image.Content.Manifest.Hex}";
        // The label keeps images with equal layers apart: CRI removes an image under all its names.
        JsonObject process = new() { ["Labels"] = new JsonObject { ["orchestrator/image"] = name } };
        await EnsureAsync(name, upload => upload.RunAsync(name, process, image.Content.Layers, blobs.Open), cancel);
        return name;
    }

    /// <summary>Supplies a sandbox image that containerd lacks, so that a node needs no outside registry.</summary>
    public async Task EnsureSandboxImageAsync(string configured, string orun, CancellationToken cancel)
    {
        if (ImageName.Parse(configured) is not { Digest: null } name)
            return; // no other image can have that digest
        await EnsureAsync(
            $"{name}",
            upload =>
            {
                var layer = PauseLayer(orun);
                var digest = Digest.Of(layer);
                JsonObject process = new()
                {
                    ["User"] = "65534:65534",
                    ["Entrypoint"] = OciConfig.Texts(["/pause", "reap"]),
                };
                return upload.RunAsync(
                    $"{name}",
                    process,
                    [new(digest, layer.Length, digest, digest)],
                    _ => new MemoryStream(layer)
                );
            },
            cancel
        );
    }

    /// <summary>Removes the copies whose manifest is not to be kept.</summary>
    public async Task CollectAsync(Func<Digest, bool> keep, CancellationToken cancel)
    {
        var all = await client.CallAsync(client.Images.ListImagesAsync, new ListImagesRequest(), cancel);
        foreach (var name in all.Images.SelectMany(image => image.RepoTags))
        {
            if (
                name.StartsWith(Prefix, StringComparison.Ordinal)
                && Digest.TryParse($"sha256:{name.Split(':')[^1]}", out var manifest)
                && !keep(manifest)
            )
                await client.CallAsync(client.Images.RemoveImageAsync, Named(name), cancel);
        }
    }

    static ByImage Named(string name) => new() { Image = new() { Image = name } };

    static byte[] PauseLayer(string orun)
    {
        using MemoryStream layer = new();
        using (var program = File.OpenRead(orun))
        using (TarWriter tar = new(layer, leaveOpen: true))
            tar.WriteEntry(
                new UstarTarEntry(TarEntryType.RegularFile, "pause")
                {
                    Mode = (UnixFileMode)0b101_101_101,
                    DataStream = program,
                }
            );
        return layer.ToArray();
    }

    async Task EnsureAsync(string name, Func<ImageUpload, Task> upload, CancellationToken cancel)
    {
        using var turn = await _uploading.AcquireAsync(name, cancel);
        if (await ProblemAsync() is null)
            return;
        await upload(new(client, cancel));
        await Settling.WaitAsync(ProblemAsync, cancel);

        async Task<string?> ProblemAsync() =>
            (await client.CallAsync(client.Images.ImageStatusAsync, Named(name), cancel)).Image is null
                ? $"it does not list the image {name}"
                : null;
    }
}
