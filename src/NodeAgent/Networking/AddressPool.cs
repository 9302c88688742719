using System.Net;
using System.Runtime.InteropServices;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// Which pod holds which address of this node: a file per address, made by link(2), so that two pods can't get one
/// address whatever dies when. The first address is the bridge's; the network's name and broadcast are left out.
/// </summary>
sealed class AddressPool(string directory)
{
    const string LastFile = "last";

    // Stands before the owner of an address that rests: the pod is gone, but others may still send to it.
    const char RestMark = '-';

    readonly string _directory = PrivateDirectory.Make(directory);
    readonly Lock _lock = new();
    readonly ChangeSignal _rested = new();

    // What the files say: only this agent writes them.
    readonly Dictionary<IPAddress, string> _held = Read(PrivateDirectory.Make(directory));

    // Of each address's last pod. Not kept on disk: after a restart of the agent a pod just gets another address.
    readonly Dictionary<IPAddress, string?> _lineages = [];

    readonly Dictionary<string, IPAddress> _reserved = [];

    /// <summary>
    /// What a pod shares with those whose address it may take over; null if it does not ask for that. With the same
    /// labels it is in the same Services and policies, so it gets nothing that was meant for another.
    /// </summary>
    public static string? LineageOf(Pod pod) => !ContainerAnnotations.KeepsState(pod) ? null : string.Join(
        ',',
        pod.Metadata.Labels
            .Where(label => label.Key is not ("pod-template-hash" or "controller-revision-hash"))
            .Select(label => $"{label.Key}={label.Value}")
            .Order(StringComparer.Ordinal)
            .Prepend(pod.Namespace)
    );

    /// <summary>The pod's address: the one it holds already, else its predecessor's, else the next free one.</summary>
    /// <exception cref="InvalidOperationException">All are taken.</exception>
    public IPAddress Take(AddressRange range, string owner, string? lineage = null)
    {
        IPAddress address;
        lock (_lock)
            _lineages[address = Inherit(range, owner, lineage) ?? Claim(range, owner)] = lineage;

        // Pods that begin together wait for the disk together.
        using (var claim = File.OpenHandle(Path.Combine(_directory, address.ToString()), access: FileAccess.Write)) RandomAccess.FlushToDisk(claim);
        DirectoryFlush.Flush(_directory);
        return address;
    }

    public bool IsFree(IPAddress address)
    {
        lock (_lock)
            return !_held.ContainsKey(address) && !_reserved.ContainsValue(address);
    }

    /// <summary>Keeps the highest free address up to this one from pods, until the agent ends. Nothing is written.</summary>
    /// <exception cref="IOException">All are taken.</exception>
    public IPAddress Reserve(AddressRange range, string owner, IPAddress preferred)
    {
        lock (_lock)
        {
            _reserved.Remove(owner);
            for (var offset = range.OffsetOf(preferred) ?? 0; offset >= 2; offset--)
            {
                if (IsFree(range.At(offset))) return _reserved[owner] = range.At(offset);
            }

            throw new IOException($"all pod addresses of {range} are allocated");
        }
    }

    IPAddress? Inherit(AddressRange range, string owner, string? lineage)
    {
        if (lineage is null || _held.ContainsValue(owner))
            return null;
        foreach (var (address, _) in _lineages.Where(each => each.Value == lineage))
        {
            if (range.OffsetOf(address) is null || _held.GetValueOrDefault(address) is [not RestMark, ..] || _reserved.ContainsValue(address))
                continue;
            var claim = Path.Combine(_directory, address.ToString());
            DurableFile.Replace(claim, System.Text.Encoding.UTF8.GetBytes(owner));
            _held[address] = owner;
            return address;
        }

        return null;
    }

    IPAddress Claim(AddressRange range, string owner)
    {
        lock (_lock)
        {
            foreach (var (address, by) in _held)
            {
                if (by == owner && range.OffsetOf(address) is not null)
                    return address;
            }

            // Onwards from the last one given: an address just freed may still be in others' caches.
            var usable = range.Count - 3;
            var start = Last() is { } last && range.OffsetOf(last) is { } offset ? offset - 1 : 0;
            for (long i = 0; i < usable; i++)
            {
                var address = range.At(2 + ((start + i) % usable));
                if (IsFree(address) && TryClaim(address, owner))
                    return address;
            }

            throw new InvalidOperationException($"all {usable} pod addresses of {range} are allocated");
        }
    }

    /// <summary>The address a pod holds; null for none.</summary>
    public IPAddress? Find(string owner)
    {
        lock (_lock)
            return _held.Where(pair => pair.Value == owner).Select(pair => pair.Key).FirstOrDefault();
    }

    /// <summary>Lets a pod's address rest: it belongs to nobody, and is given to nobody before it is released. Nothing held is fine.</summary>
    public void Rest(string owner)
    {
        lock (_lock)
        {
            foreach (var address in Of(by => by == owner))
            {
                DurableFile.Replace(Path.Combine(_directory, address.ToString()), System.Text.Encoding.UTF8.GetBytes(RestMark + owner));
                _held[address] = RestMark + owner;
                _rested.Notify();
            }
        }
    }

    /// <summary>Who holds an address.</summary>
    public IReadOnlyList<string> Owners()
    {
        lock (_lock)
            return [.. _held.Values.Where(by => !by.StartsWith(RestMark))];
    }

    /// <summary>The former owners of addresses that rest.</summary>
    public IReadOnlyList<string> Resting()
    {
        lock (_lock)
            return [.. _held.Values.Where(by => by.StartsWith(RestMark)).Select(by => by[1..])];
    }

    /// <summary>Waits until <see cref="Resting"/> is not empty.</summary>
    public Task AnyRestingAsync(CancellationToken cancel) => _rested.UntilAsync(() => Resting().Count > 0, cancel);

    /// <summary>Frees what a pod holds or held. Nothing held is fine.</summary>
    public void Release(string owner)
    {
        lock (_lock)
        {
            Free(by => by == owner || by == RestMark + owner);
            DirectoryFlush.Flush(_directory);
        }
    }

    List<IPAddress> Of(Func<string, bool> owned) => [.. _held.Where(pair => owned(pair.Value)).Select(pair => pair.Key)];

    void Free(Func<string, bool> owned)
    {
        foreach (var address in Of(owned))
        {
            File.Delete(Path.Combine(_directory, address.ToString()));
            _held.Remove(address);
        }
    }

    bool TryClaim(IPAddress address, string owner)
    {
        var beside = Path.Combine(_directory, ".new");
        var path = Path.Combine(_directory, address.ToString());
        File.Delete(beside); // it is another name of the claim before
        PrivateDirectory.WriteInPlace(beside, owner);
        if (Libc.Link(beside, path) != 0)
        {
            var errno = Marshal.GetLastPInvokeError();
            if (errno != Errno.Eexist)
                throw new SyscallException("link", errno, path);
            _held[address] = File.ReadAllText(path);
            _rested.Notify();
            return false;
        }

        PrivateDirectory.WriteInPlace(Path.Combine(_directory, LastFile), address.ToString());
        _held[address] = owner;
        return true;
    }

    static Dictionary<IPAddress, string> Read(string directory)
    {
        Dictionary<IPAddress, string> held = [];
        foreach (var path in Directory.EnumerateFiles(directory))
        {
            if (!IPAddress.TryParse(Path.GetFileName(path), out var address)) continue;
            if (File.ReadAllText(path).TrimEnd('\0') is { Length: > 0 } owner) held[address] = owner;
            else File.Delete(path); // a power cut came before it was flushed, and so before anybody had the address
        }

        return held;
    }

    IPAddress? Last()
    {
        var path = Path.Combine(_directory, LastFile);
        return File.Exists(path) && IPAddress.TryParse(File.ReadAllText(path), out var address) ? address : null;
    }
}
