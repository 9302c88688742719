using System.Collections.Immutable;
using System.Text.Json;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Contents;

namespace Orchestrator.NodeAgent.Devices;

/// <summary>The node's devices and grants. Numbers and grants are on disk before anyone uses them.</summary>
sealed class DeviceInventory
{
    /// <summary>A plugin that is away for longer counts as uninstalled, as for kubelet.</summary>
    internal static readonly TimeSpan PluginGrace = TimeSpan.FromMinutes(5);

    readonly Lock _lock = new();
    readonly string _path;
    readonly TimeProvider _time;
    readonly Func<string, Pod?> _activePod;
    readonly string? _damage;

    /// <summary>Read without the lock, so that no heartbeat waits for the disk.</summary>
    volatile ImmutableDictionary<string, (DevicePool Pool, long? LostAt)> _pools = [];
    IReadOnlyList<DeviceGrant> _grants = [];

    /// <param name="activePod">By uid; null once a pod can run no container, which frees its devices.</param>
    public DeviceInventory(string path, Func<string, Pod?> activePod, TimeProvider time)
    {
        (_path, _activePod, _time) = (path, activePod, time);
        try
        {
            if (DeviceCheckpoint.Read(path) is not { } saved)
                return;
            _grants = saved.Grants;
            foreach (var (resource, ids) in saved.Devices)
                Lose(new DevicePool(resource, ids, ids.ToDictionary(id => id, _ => false)));
        }
        catch (Exception failure) when (failure is JsonException or IOException)
        {
            _damage = $"{path} is unreadable; drain the node, delete the file and restart orchd: {failure.Message}";
        }
    }

    /// <summary>Without the checkpoint nobody knows which devices are in use, so none is handed out.</summary>
    public void RequireIntact()
    {
        if (_damage is not null)
            throw new ContainerConfigException(_damage);
    }

    /// <summary>Null for a resource that no plugin has ever listed here.</summary>
    public DevicePool? Find(string resource) => _pools.GetValueOrDefault(resource).Pool;

    public IEnumerable<ReportedDevices> Report() =>
        from each in _pools.Values.OrderBy(each => each.Pool.Resource, StringComparer.Ordinal)
        let pool = each.Pool
        let isGone = each.LostAt is { } lost && _time.GetElapsedTime(lost) >= PluginGrace
        select new ReportedDevices
        {
            Resource = pool.Resource,
            Count = pool.Ids.Count,
            Unhealthy = { pool.Numbers(id => !isGone && pool.Health.ContainsKey(id) && !pool.IsHealthy(id)) },
            Missing = { pool.Numbers(id => isGone || !pool.Health.ContainsKey(id)) },
        };

    public void Update(string resource, IReadOnlyDictionary<string, bool> listed)
    {
        RequireIntact();
        lock (_lock)
        {
            var before = Find(resource);
            var pool = (before ?? new(resource, [], listed)).With(listed, Held(resource));
            var pools = _pools.SetItem(resource, (pool, null));
            if (before?.Ids.SequenceEqual(pool.Ids) != true)
                Save(pools.Values.Select(each => each.Pool), _grants);
            _pools = pools;
        }
    }

    /// <summary>The plugin has disconnected, so its devices count as unhealthy.</summary>
    public void Lose(string resource)
    {
        lock (_lock)
        {
            if (_pools.TryGetValue(resource, out var known) && known.LostAt is null)
                Lose(known.Pool with { Health = known.Pool.Health.ToDictionary(each => each.Key, _ => false) });
        }
    }

    public IReadOnlyList<DeviceGrant> Held(string resource)
    {
        lock (_lock)
            return [.. _grants.Where(grant => grant.Resource == resource && IsActive(grant))];
    }

    /// <summary>The pod's grant, which is made at the first call.</summary>
    /// <exception cref="IOException">The pod has to wait.</exception>
    public DeviceGrant Grant(Pod pod, string resource, IEnumerable<string> preferred)
    {
        lock (_lock)
        {
            var held = Held(resource);
            if (held.FirstOrDefault(each => each.PodUid == pod.Metadata.Uid) is { } known)
                return known;
            var grant = _pools[resource].Pool.Grant(pod, held, _activePod, preferred);
            List<DeviceGrant> grants = [.. _grants.Where(IsActive), grant];
            Save(_pools.Values.Select(each => each.Pool), grants);
            _grants = grants;
            return grant;
        }
    }

    bool IsActive(DeviceGrant grant) => _activePod(grant.PodUid) is not null;

    void Lose(DevicePool pool) => _pools = _pools.SetItem(pool.Resource, (pool, _time.GetTimestamp()));

    void Save(IEnumerable<DevicePool> pools, IReadOnlyList<DeviceGrant> grants) =>
        new DeviceCheckpoint(
            DeviceCheckpoint.CurrentVersion,
            pools.ToDictionary(pool => pool.Resource, pool => pool.Ids),
            grants
        ).Write(_path);
}
