using System.Globalization;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Moves;

/// <summary>
/// Collects the names that change in a tree, with inotify(7), so that a <see cref="TreeSender"/> can skip the rest. A
/// directory is identified by its watch descriptor, which follows it through renames.
/// </summary>
sealed class ChangeTracker : IDisposable
{
    public const int NoWatch = -1;

    // A write through mmap(2) raises no event until the file's last close.
    const uint ChangeEvents = 0x3CE,
        InQOverflow = 0x4000;

    // struct inotify_event.
    const int MaskOffset = 4,
        LengthOffset = 12,
        NameOffset = 16;

    /// <summary>Bounds the memory. With more changes than this, a full pass costs little more.</summary>
    const int MaxNames = 200_000;

    /// <summary>Containers that run as root share the limit of watches with the agent.</summary>
    const int WatchLimitDivisor = 4;

    /// <summary>The kernel queues 16,384 events by default.</summary>
    static readonly TimeSpan ReadInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Of all trackers in this process.</summary>
    static int _watchCount;

    readonly Lock _lock = new();
    readonly SafeFileHandle _events = new(Libc.InotifyInit(Libc.ONonblock | Libc.OCloexec), ownsHandle: true);
    readonly Dictionary<int, (int Parent, ByteString Name)> _directories = [];
    readonly Dictionary<(ulong, ulong), (int Parent, ByteString Name)> _files = [];
    readonly byte[] _buffer = new byte[64 << 10];
    readonly ITimer _reading;
    readonly int _maxWatches;
    HashSet<(int Parent, ByteString Name)> _changed = [];
    bool _hasOverflowed;

    public ChangeTracker(string directory, TimeProvider clock)
    {
        // Other machines can write to a network filesystem without an event here.
        var format = new DriveInfo(MountTable.Containing(directory)).DriveFormat;
        if (_events.IsInvalid || format is not ("ext2" or "ext3" or "ext4" or "xfs" or "btrfs" or "zfs" or "tmpfs"))
            Stop();
        else
            _maxWatches =
                int.Parse(File.ReadAllText("/proc/sys/fs/inotify/max_user_watches"), CultureInfo.InvariantCulture)
                / WatchLimitDivisor;
        _reading = clock.CreateTimer(_ => HasChanges(), null, ReadInterval, ReadInterval);
    }

    public bool IsTracking => !_events.IsClosed;

    /// <summary>Call it before the directory is listed.</summary>
    public int Watch(TreeEntry directory, int parent)
    {
        lock (_lock)
        {
            var watch =
                IsTracking && Volatile.Read(ref _watchCount) < _maxWatches
                    ? Libc.InotifyAddWatch(_events, directory.ProcPath, ChangeEvents)
                    : NoWatch;
            if (watch == NoWatch)
                Stop();
            else if (_directories.TryAdd(watch, (parent, directory.Name)))
                Interlocked.Increment(ref _watchCount);
            else
                _directories[watch] = (parent, directory.Name);
            return watch;
        }
    }

    /// <summary>Records where a file is, for <see cref="MarkChanged"/>.</summary>
    public void Locate(TreeEntry file, int parent) =>
        _files[(file.Status.FileSystem, file.Status.Inode)] = (parent, file.Name);

    /// <param name="inodes">Files that may have changed without an event; null if any may have.</param>
    public void MarkChanged(IReadOnlySet<(ulong, ulong)>? inodes)
    {
        lock (_lock)
        {
            _hasOverflowed |= inodes is null;
            _changed.UnionWith(inodes?.Where(_files.ContainsKey).Select(inode => _files[inode]) ?? []);
        }
    }

    public bool HasChanges()
    {
        lock (_lock)
        {
            while (IsTracking && !_hasOverflowed && ReadEvents() is { IsEmpty: false } events)
            {
                while (!events.IsEmpty)
                {
                    var padded = events.Slice(NameOffset, MemoryMarshal.Read<int>(events[LengthOffset..]));
                    _hasOverflowed |=
                        (MemoryMarshal.Read<uint>(events[MaskOffset..]) & InQOverflow) != 0
                        || _changed.Count > MaxNames;
                    if (!padded.IsEmpty)
                        _changed.Add((MemoryMarshal.Read<int>(events), ByteString.CopyFrom(padded.TrimEnd((byte)0))));
                    events = events[(NameOffset + padded.Length)..];
                }
            }

            return _hasOverflowed || _changed.Count > 0;
        }
    }

    /// <summary>The names that changed since the last call, and those that lead to them, by their directory's watch.</summary>
    /// <returns>Null if any name may have changed.</returns>
    public ILookup<int, ByteString>? TakeChanges()
    {
        lock (_lock)
        {
            HasChanges();
            var (changed, isComplete) = (_changed, IsTracking && !_hasOverflowed);
            (_changed, _hasOverflowed) = ([], false);
            if (!isComplete)
            {
                // The full pass that follows covers what is still queued.
                HasChanges();
                (_changed, _hasOverflowed) = ([], false);
                return null;
            }

            foreach (var start in changed.Select(each => each.Parent).Distinct().ToList())
            {
                var watch = start;
                while (_directories.TryGetValue(watch, out var place) && changed.Add(place))
                    watch = place.Parent;
            }

            return changed.ToLookup(each => each.Parent, each => each.Name);
        }
    }

    /// <summary>All later passes are full ones.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _events.Dispose();
            Interlocked.Add(ref _watchCount, -_directories.Count);
            _directories.Clear();
        }
    }

    public void Dispose()
    {
        _reading.Dispose();
        Stop();
    }

    // It does not block, so it fails only when the queue is empty.
    ReadOnlySpan<byte> ReadEvents() =>
        _buffer.AsSpan(0, Math.Max(0, (int)Libc.Read(_events, _buffer, (nuint)_buffer.Length)));
}
