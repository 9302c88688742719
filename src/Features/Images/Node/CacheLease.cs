using System.Security.Cryptography;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>
/// One build's use of the cache. Every name includes the user, so that nobody reads or poisons another's entries.
/// </summary>
sealed class CacheLease(
    BuildCache cache,
    string user,
    Action<string>? onDamaged = null,
    CancellationToken cancel = default
) : IDisposable
{
    /// <summary>Changes when a release makes another layer of the same step.</summary>
    const string Version = "1";

    readonly List<string> _held = [];
    bool _hasChanged;

    /// <summary>Null also for a damaged layer, so that its step runs again.</summary>
    public CachedLayer? FindLayer(string key)
    {
        if (new FileInfo(PathOf(cache.Keys, key)).LinkTarget is not { } id)
            return null;
        CachedLayer layer = new(Path.Combine(cache.Layers, id));
        if (!File.Exists(layer.ChecksumFile) || !Hold(layer.Directory))
            return null;
        if (cache.IsIntact(layer, cancel))
            return layer;
        onDamaged?.Invoke($"layer {id} of the build cache");
        return null;
    }

    /// <summary>Opens an exported layer, and first exports it again if its blob is damaged.</summary>
    public Stream OpenBlob(CachedLayer layer, LayerBlob blob, Workspace workspace, ImageLimits limits)
    {
        if (!Matches(layer.BlobFile, blob.Digest))
        {
            BeginWrite();
            if (layer.Export(workspace, limits, cancel) != blob)
            {
                File.Delete(layer.ChecksumFile);
                throw new BuildException("a damaged layer was removed from the build cache; build again");
            }
        }

        return File.OpenRead(layer.BlobFile);
    }

    /// <summary>Moves a step's changes into the cache, where no key names them yet.</summary>
    public CachedLayer AddLayer(string files, Workspace workspace)
    {
        CachedLayer layer = new(Path.Combine(cache.Layers, Guid.NewGuid().ToString("N")));
        CachedLayer incoming = new(PrivateDirectory.Make(workspace.NewPath()));
        Hold(layer.Directory);
        BeginWrite();
        Directory.Move(files, incoming.Files);
        File.WriteAllBytes(incoming.CreatedFile, []);
        incoming.WriteChecksum(cancel);
        Directory.Move(incoming.Directory, layer.Directory);
        return layer;
    }

    public void SetKey(string key, CachedLayer layer, Workspace workspace)
    {
        var link = workspace.NewPath();
        File.CreateSymbolicLink(link, layer.Id);
        SyscallException.Check(Libc.Rename(link, PathOf(cache.Keys, key)), "rename", link);
    }

    /// <param name="path">Where the content is, or is to be added.</param>
    public bool TryUseFile(byte[] sha256, out string path) =>
        Hold(path = PathOf(cache.Files, Convert.ToHexStringLower(sha256))) && Matches(path, Digest.FromHash(sha256));

    public void AddFile(string incoming, string path)
    {
        BeginWrite();
        File.Move(incoming, path, overwrite: true);
    }

    /// <summary>Where a cache mount's directory is.</summary>
    /// <param name="create">Makes what a new mount starts with, at the path that it is given.</param>
    public string UseMount(string key, Workspace workspace, Action<string> create)
    {
        const string Data = "data";
        var entry = PathOf(cache.Mounts, key);
        var exists = Hold(entry);
        BeginWrite();
        if (!exists)
        {
            var incoming = PrivateDirectory.Make(workspace.NewPath());
            create(Path.Combine(incoming, Data));
            // If another build was first, its directory is used.
            if (Libc.Rename(incoming, entry) != 0 && !Directory.Exists(entry))
                Directory.Move(incoming, entry);
        }

        return Path.Combine(entry, Data);
    }

    public void BeginWrite()
    {
        if (!_hasChanged)
            cache.MarkUnflushed();
        _hasChanged = true;
    }

    public void Dispose() => cache.Release(_held, _hasChanged);

    bool Matches(string path, Digest digest)
    {
        try
        {
            using var file = File.OpenRead(path);
            if (Digest.FromHash(SHA256.HashData(file)) == digest)
                return true;
            onDamaged?.Invoke($"file {digest} of the build cache");
        }
        catch (IOException unreadable)
        {
            onDamaged?.Invoke($"the build cache ({unreadable.Message})");
        }

        return false;
    }

    bool Hold(string entry)
    {
        _held.Add(entry);
        return cache.Hold(entry);
    }

    string PathOf(string directory, string key) => Path.Combine(directory, CacheKey.Of(Version, user, key));
}
