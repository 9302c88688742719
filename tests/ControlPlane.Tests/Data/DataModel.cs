using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>One history of writes, wherever it is stored.</summary>
sealed class Dataset
{
    public string Rows { get; set; } = "";

    /// <summary>A warning has said that it is deleted.</summary>
    public bool WasWarnedOf { get; set; }

    public bool IsDestroyed { get; set; }
}

/// <summary>What each claim should hold by the rules of docs/design/claims.md. It knows no volumes, nodes or generations.</summary>
sealed class DataModel(DataCluster cluster)
{
    /// <summary>By the claim's uid. Several only where data that no pod has written, or that was purged, leaves a choice.</summary>
    readonly Dictionary<string, List<Dataset>> _expected = [];

    /// <summary>By name: what claims had when the cluster's state was lost, for the next claim of that name.</summary>
    readonly Dictionary<string, List<Dataset>> _survivors = [];

    /// <summary>By name: all that its claims were given, the newest last.</summary>
    readonly Dictionary<string, List<Dataset>> _given = new()
    {
        [DataCluster.Database] = [],
        [DataCluster.Uploads] = [],
    };

    /// <summary>By name: all that its claims have had since a pod last wrote, or all nodes were last up.</summary>
    readonly Dictionary<string, List<Dataset>> _unacknowledged = [];

    /// <summary>The names that had no data at some point of that time.</summary>
    readonly HashSet<string> _wereEmpty = [];

    /// <summary>By uid: the claims that were bound after the last data of their name was given.</summary>
    readonly Dictionary<string, string> _boundLater = [];
    readonly HashSet<string> _everBound = [];
    int _rows;

    public IEnumerable<string> Names => _given.Keys;

    IEnumerable<PersistentVolumeClaim> Claims => Names.Select(cluster.Claim).OfType<PersistentVolumeClaim>();

    public List<Dataset> Of(PersistentVolumeClaim claim)
    {
        if (!_expected.TryGetValue(claim.Metadata.Uid!, out var expected))
            _expected[claim.Metadata.Uid!] = expected = _survivors.GetValueOrDefault(claim.Name) ?? [new()];
        // A claim that is deleted while pending never had the data.
        if (claim.IsBound())
            _survivors.Remove(claim.Name);
        if (claim.IsBound() && _everBound.Add(claim.Metadata.Uid!))
            _boundLater[claim.Metadata.Uid!] = claim.Name;
        return expected;
    }

    public Dictionary<string, List<Dataset>> Snapshot() => Claims.ToDictionary(claim => claim.Name, Of);

    /// <summary>A pod reads its file, and appends a row.</summary>
    public void Write(string name, string file)
    {
        var (claim, seen) = (cluster.Claim(name)!, File.ReadAllText(file));
        var data = Of(claim).Find(each => each.Rows == seen && !each.IsDestroyed);
        Assert.True(
            data is not null,
            $"{name} has [{seen}], not [{string.Join("] or [", Of(claim).Select(each => each.Rows))}]"
        );
        File.WriteAllText(file, data.Rows += $"{++_rows} ");
        _expected[claim.Metadata.Uid!] = [data];
        _unacknowledged[name] = [data];
        _wereEmpty.Remove(name);
        Give(name, data);
    }

    public void Warned(IEnumerable<string> warnings, Dictionary<string, List<Dataset>> before)
    {
        foreach (
            var (name, datasets) in before.Where(each =>
                warnings.Any(text => text.StartsWith($"data loss: claim shop/{each.Key}:", StringComparison.Ordinal))
            )
        )
            datasets.ForEach(data => data.WasWarnedOf = true);
    }

    public void RolledBack(
        ClusterState state,
        Dictionary<string, List<Dataset>> then,
        Dictionary<string, List<Dataset>> before,
        List<string> effects
    )
    {
        foreach (var claim in Claims.Where(claim => then.ContainsKey(claim.Name) && !claim.IsBeingDeleted()))
        {
            var (past, was) = (then[claim.Name], (PersistentVolumeClaim)state.Find(claim.Key)!);
            var isSaidLost = effects.Exists(each =>
                each.Contains($"/{claim.Name} can't get its data back", StringComparison.Ordinal)
            );
            // A claim that stayed pending never had the survivor, which a later claim may have taken.
            var isIntact =
                past.TrueForAll(data => data is { IsDestroyed: false, Rows.Length: > 0 })
                && (_everBound.Contains(was.Metadata.Uid!) || _survivors.ContainsKey(claim.Name));
            Assert.False(isIntact && isSaidLost, $"the rollback misses the data of {claim.Name}");
            // Rule 5: a claim that never had a volume has no data that its successor could continue.
            var isSwitched = effects.Exists(each => each.Contains($"/{claim.Name} gets ", StringComparison.Ordinal));
            if (!isSwitched && _expected.GetValueOrDefault(claim.Metadata.Uid!)?.Intersect(past).Any() != true)
                past = past.FindAll(data => data.Rows.Length > 0 || data.IsDestroyed);
            // A claim that was pending then gets what it was given later.
            if (isSwitched && !isIntact && !was.IsBound())
                past = [.. past.Union(Of(was))];
            // Purged data leaves a bound claim as it is. Any other waits, unless it had no volume then.
            _expected[claim.Metadata.Uid!] =
                isIntact ? past
                : isSaidLost && !claim.IsBound() ? [new() { IsDestroyed = true }]
                :
                [
                    .. past,
                    .. before.GetValueOrDefault(claim.Name) ?? _survivors.GetValueOrDefault(claim.Name) ?? [],
                    new(),
                ];
            if (isSaidLost || claim.Spec.VolumeName is not null)
                _survivors.Remove(claim.Name);
            if (isIntact)
                past.ForEach(data => Give(claim.Name, data));
        }
    }

    /// <param name="lost">What the claims had in the state that was lost.</param>
    public void Restored(Dictionary<string, List<Dataset>> lost)
    {
        foreach (var name in Names)
        {
            var given = _given[name];
            var had = lost.GetValueOrDefault(name) ?? _survivors.GetValueOrDefault(name);
            var inUse = had?.FindAll(data => data.Rows.Length > 0 && !data.IsDestroyed);
            _survivors.Remove(name);
            if (cluster.Claim(name) is { } claim)
                _expected[claim.Metadata.Uid!] =
                    inUse is [var only] && only == given[^1] && had?.Count == 1 ? inUse
                    : claim.IsBound() && inUse is null or [] && _boundLater.ContainsKey(claim.Metadata.Uid!) ? Of(claim)
                    : claim.IsBound() && given is [.., { IsDestroyed: false } last] && inUse is null ? [last]
                    : [.. given, new(), new() { IsDestroyed = true }];
            else if (inUse is [_, ..])
                _survivors[name] = inUse.Count == had?.Count ? inUse : [.. inUse, new()];
            // The backup predates the claim that took this survivor, and so its deletion too.
            else if (given is [.., { IsDestroyed: false } newest] && cluster.AwaitsClaim(name))
                _survivors[name] = [newest, new()];
            AllowMissedChanges(name, inUse ?? []);
        }
    }

    /// <summary>Rule 6: a rollback or deletion that a node missed may be lost with the state.</summary>
    void AllowMissedChanges(string name, List<Dataset> inUse)
    {
        if (_wereEmpty.Contains(name) && _survivors.TryGetValue(name, out var survivors))
            _survivors[name] = [.. survivors, new()];
        if (_wereEmpty.Contains(name) && inUse.Count > 0 && cluster.Claim(name) is { } restored)
            _expected[restored.Metadata.Uid!] = [.. Of(restored), new()];
        if (_unacknowledged.GetValueOrDefault(name)?.Except(inUse).ToList() is not [_, ..] earlier)
            return;
        if (cluster.Claim(name) is { } claim)
            _expected[claim.Metadata.Uid!] = [.. Of(claim).Union(earlier)];
        else
            _survivors[name] = [.. earlier.Union(_survivors.GetValueOrDefault(name) ?? []), new()];
    }

    /// <param name="mayPurge">The trash has expired, or a disk was short.</param>
    public void Check(bool mayPurge)
    {
        foreach (var name in Names)
        {
            var earlier = cluster.Nodes.TrueForAll(node => node.IsUp) ? null : _unacknowledged.GetValueOrDefault(name);
            var present = cluster.Claim(name) is { } claim ? Of(claim) : _survivors.GetValueOrDefault(name);
            if (present?.Exists(data => data.Rows.Length > 0) != true)
                _wereEmpty.Add(name);
            else if (earlier is null)
                _wereEmpty.Remove(name);
            _unacknowledged[name] = [.. (earlier ?? []).Union(present ?? []).Where(data => data.Rows.Length > 0)];
        }

        var stored = cluster.Nodes.SelectMany(node => node.Files).Select(File.ReadAllText).ToHashSet();
        var claimed = Snapshot().Values.Where(each => each.Count == 1).Select(each => each[0]).ToList();
        foreach (
            var data in _given
                .Values.SelectMany(each => each)
                .Where(data => !data.IsDestroyed && !stored.Contains(data.Rows))
        )
        {
            Assert.True(mayPurge, $"[{data.Rows}] is on no disk, and the trash was not emptied");
            Assert.True(data.WasWarnedOf, $"[{data.Rows}] was purged without a warning");
            Assert.False(claimed.Contains(data), $"[{data.Rows}] was purged while a claim should have it");
            data.IsDestroyed = true;
        }

        if (cluster.HasBindingsInFlight)
            return;
        foreach (var pod in cluster.Pods.Where(pod => cluster.FileOf(pod.Claims().Single().Name) is null))
            Assert.False(string.IsNullOrEmpty(cluster.WhyWaiting(pod)), $"{pod.Name} waits without a reason");
    }

    /// <summary>With all nodes back: only a pod without a claim, or whose data was purged, still waits.</summary>
    public void CheckRunning()
    {
        foreach (var pod in cluster.Pods)
        {
            if (cluster.Claim(pod.Claims().Single().Name) is { } claim && !Of(claim).Exists(data => data.IsDestroyed))
                Assert.True(cluster.FileOf(claim.Name) is not null, $"{pod.Name} waits: {cluster.WhyWaiting(pod)}");
        }

        Assert.Equal(
            cluster.Nodes.SelectMany(node => node.Files).Count(),
            cluster
                .List("shop")
                .Count(each =>
                    cluster
                        .Nodes.Single(node => node.Name == each.Node)
                        .Files.Any(file => file.Contains(each.Name, StringComparison.Ordinal))
                )
        );
    }

    void Give(string name, Dataset data)
    {
        _given[name].Remove(data);
        _given[name].Add(data);
        foreach (var (uid, _) in _boundLater.Where(each => each.Value == name))
            _boundLater.Remove(uid);
    }
}
