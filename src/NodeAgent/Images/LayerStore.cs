using System.Runtime.ExceptionServices;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;

namespace Orchestrator.NodeAgent.Images;

/// <summary>
/// Unpacked layers, one directory a chain id, shared by all containers as overlay lower directories.
/// A layer appears by a rename once it is whole and its diff id is verified.
/// </summary>
sealed class LayerStore : IDisposable
{
    // 128 bits of the chain id: no two layers meet, and a hundred names fit into one mount's options.
    const int NameLength = 32;

    // Each takes a processor, and the pods need some too.
    const int MaxExtractions = 4;

    readonly BlobStore _blobs;
    readonly ImageLimits _limits;
    readonly string _layers;
    readonly string _unpacking; // names and depth of what is there are the images': it is removed as what containers make
    readonly KeyedLock<Digest> _chains = new();
    readonly SemaphoreSlim _extractions = new(Math.Clamp(Environment.ProcessorCount, 1, MaxExtractions));

    public LayerStore(string root, BlobStore blobs, ImageLimits limits)
    {
        _blobs = blobs;
        _limits = limits;
        _layers = PrivateDirectory.Make(Path.Combine(root, "layers"));
        _unpacking = PrivateDirectory.Make(Path.Combine(root, "unpacking"));
    }

    /// <summary>Unpacks the layers of an image that are not there yet; hands back their directories, lowest first.</summary>
    /// <param name="fetch">Brings a layer's blob, so that each is unpacked as it arrives. Null if all are here.</param>
    public async Task<IReadOnlyList<string>> UnpackAsync(
        ImageContent image, Func<ImageLayer, CancellationToken, Task>? fetch, CancellationToken cancel)
    {
        List<string> directories = [.. image.Layers.Select(PathOf)];
        List<IDisposable> held = [];
        Dictionary<ImageLayer, string> missing = [];
        try
        {
            // Lowest first, so that two images that share layers can't deadlock.
            foreach (var layer in image.Layers.Where(layer => !Directory.Exists(PathOf(layer))))
            {
                held.Add(await _chains.AcquireAsync(layer.ChainId, cancel));
                if (!Directory.Exists(PathOf(layer)))
                    missing[layer] = Path.Combine(_unpacking, Path.GetRandomFileName());
            }

            var extracted = await ExtractAllAsync(image, missing, fetch, cancel);
            if (missing.Count > 0)
                Commit(image, missing, extracted);
            return directories;
        }
        finally
        {
            held.ForEach(each => each.Dispose());
            foreach (var beside in missing.Values)
                Tree.Delete(beside);
        }
    }

    /// <summary>Compares the unpacked layers of an image with their blobs, which must be intact, and repairs them.</summary>
    /// <returns>How many files were damaged.</returns>
    public async Task<int> RepairAsync(ImageContent image, CancellationToken cancel)
    {
        var repaired = 0;
        foreach (var (index, layer) in image.Layers.Index())
        {
            using var turn = await _chains.AcquireAsync(layer.ChainId, cancel);
            if (!Directory.Exists(PathOf(layer)) || await OnOwnThread(() => Matches(layer, cancel), cancel))
                continue;
            var scratch = PrivateDirectory.Make(Path.Combine(_unpacking, Path.GetRandomFileName()));
            try
            {
                var fresh = Path.Combine(scratch, "fresh");
                var directories = await ExtractAsync(layer, fresh, cancel);
                repaired += await OnOwnThread(() =>
                {
                    directories.Apply(fresh, image.Layers.Take(index).Select(PathOf).Where(Directory.Exists).Reverse());
                    Flush();
                    return LayerRepair.Run(PathOf(layer), fresh, scratch, cancel);
                }, cancel);
            }
            finally
            {
                Tree.Delete(scratch);
            }
        }

        return repaired;
    }

    public static Task<T> OnOwnThread<T>(Func<T> work, CancellationToken cancel) =>
        Task.Factory.StartNew(work, cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Takes away all layers but these. None goes by halves: what has a name is whole.</summary>
    public void KeepOnly(IEnumerable<ImageLayer> layers)
    {
        var kept = layers.Select(PathOf).ToHashSet(StringComparer.Ordinal);
        foreach (var layer in Directory.EnumerateDirectories(_layers).Where(layer => !kept.Contains(layer)).ToList())
        {
            var beside = Path.Combine(_unpacking, Path.GetRandomFileName());
            DurableFile.Rename(layer, beside);
            Tree.Delete(beside);
        }
    }

    /// <summary>Takes away what an interrupted run left half unpacked.</summary>
    public void Sweep()
    {
        foreach (var left in Directory.EnumerateDirectories(_unpacking))
            Tree.Delete(left);
    }

    string PathOf(ImageLayer layer) => Path.Combine(_layers, layer.ChainId.Hex[..NameLength]);

    // The first failure cancels the others, and is the one that is thrown.
    async Task<LayerDirectories?[]> ExtractAllAsync(
        ImageContent image, Dictionary<ImageLayer, string> missing, Func<ImageLayer, CancellationToken, Task>? fetch,
        CancellationToken cancel)
    {
        using var failing = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        ExceptionDispatchInfo? first = null;
        var extracted = await Task.WhenAll(image.Layers.Select(async layer =>
        {
            try
            {
                if (fetch is not null) await fetch(layer, failing.Token);
                return missing.TryGetValue(layer, out var beside) ? await ExtractOrRefetchAsync(layer, beside, fetch, failing.Token) : null;
            }
            catch (Exception e)
            {
                Interlocked.CompareExchange(ref first, ExceptionDispatchInfo.Capture(e), null);
                await failing.CancelAsync();
                return null;
            }
        }));
        first?.Throw();
        return extracted;
    }

    bool Matches(ImageLayer layer, CancellationToken cancel)
    {
        using var tar = UnpackStream.Open(_blobs.Open(layer.Blob), _limits);
        return LayerComparison.Matches(PathOf(layer), tar, cancel);
    }

    async Task<LayerDirectories> ExtractOrRefetchAsync(
        ImageLayer layer, string beside, Func<ImageLayer, CancellationToken, Task>? fetch, CancellationToken cancel)
    {
        try
        {
            return await ExtractAsync(layer, beside, cancel);
        }
        catch (Exception failure) when (failure is ImageException or IOException && !_blobs.Verify(layer.Blob))
        {
            if (fetch is null)
                throw new ImageException(ImageFault.Invalid, $"blob {layer.Blob} is missing or damaged", failure) { IsDamagedCopy = true };
            Tree.Delete(beside);
            await fetch(layer, cancel);
            return await ExtractAsync(layer, beside, cancel);
        }
    }

    async Task<LayerDirectories> ExtractAsync(ImageLayer layer, string beside, CancellationToken cancel)
    {
        await _extractions.WaitAsync(cancel);
        try
        {
            // A thread of its own: it blocks for seconds, and heartbeats need the pool.
            return await OnOwnThread(Extract, cancel);
        }
        finally
        {
            _extractions.Release();
        }

        LayerDirectories Extract()
        {
            Directory.CreateDirectory(beside, (UnixFileMode)0x1ED);
            using var tar = UnpackStream.Open(_blobs.Open(layer.Blob), _limits);
            using LayerExtractor extractor = new(beside, _limits);
            var directories = extractor.Extract(tar, cancel);
            var found = tar.Finish();
            return found == layer.DiffId
                ? directories
                : throw new ImageException(ImageFault.Invalid, $"layer {layer.Blob} unpacks to {found}, not to {layer.DiffId} as its image says");
        }
    }

    void Commit(ImageContent image, Dictionary<ImageLayer, string> missing, LayerDirectories?[] extracted)
    {
        List<string> places = [.. image.Layers.Select(layer => missing.GetValueOrDefault(layer) ?? PathOf(layer))];
        for (var i = 0; i < places.Count; i++)
            extracted[i]?.Apply(places[i], places.Take(i).Reverse());
        Flush();
        foreach (var (layer, beside) in missing)
        {
            File.Delete(PathOf(layer)); // fsck may leave a file in place of a directory
            DurableFile.Rename(beside, PathOf(layer));
        }
    }

    void Flush()
    {
        using RootedTree tree = new(_unpacking);
        using var any = tree.TryOpen("", Libc.ORdonly | Libc.ODirectory) ?? throw new DirectoryNotFoundException(_unpacking);
        SyscallException.Check(Libc.Syncfs(any), "syncfs", _unpacking);
    }

    public void Dispose() => _extractions.Dispose();
}
