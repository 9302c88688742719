using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes.Replication;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>The steps and rules of docs/design/replication.md.</summary>
sealed partial class DataSequence
{
    /// <summary>When each row was written, and when each node was seen to be up.</summary>
    readonly Dictionary<string, DateTimeOffset> _written = [];
    readonly List<(string Node, DateTimeOffset Time)> _heard = [];

    /// <summary>What primaries held when they were replaced by a standby that lacked some of it.</summary>
    readonly List<string> _diverged = [];

    (string, Func<bool>)[] ReplicationSteps()
    {
        _cluster.OnPromote = Promoted;
        return
        [
            ("switch over", SwitchOver),
            ("switch over", SwitchOver),
            ("lose primary", () => LosePrimary(isOff: true)),
            ("lose primary", () => LosePrimary(isOff: true)),
            ("cut primary", () => LosePrimary(isOff: false)),
            ("cut primary", () => LosePrimary(isOff: false)),
            ("cut primary", () => LosePrimary(isOff: false)),
            ("wait", () => Do(() => Wait(_random.Next(400)))),
        ];
    }

    void Write(string claim, string file)
    {
        var writers = _cluster.Nodes.Where(node =>
            node.Running.Values.Any(each => each.Pod.Claims().Single().Name == claim)
        );
        Assert.True(!_cluster.Replicates || writers.Count() == 1, $"{claim} has two writers");
        _model.Write(claim, file);
        if (!_cluster.Replicates)
            return;
        _written[File.ReadAllText(file).Split(' ')[^2]] = _cluster.GetUtcNow();
        _heard.AddRange(_cluster.Nodes.Where(node => node.IsUp).Select(node => (node.Name, _cluster.GetUtcNow())));
        var stored = _cluster.Nodes.SelectMany(node => node.Files).Select(File.ReadAllText).ToList();
        Assert.All(_diverged, rows => Assert.Contains(stored, each => each.StartsWith(rows, StringComparison.Ordinal)));
    }

    void Promoted(VolumeMove move, string standby, string primary)
    {
        var (allowed, isAutomatic) = (
            move.Spec.Promote?.DataTime,
            move.Metadata.Labels.ContainsKey(Promotion.AutomaticLabel)
        );
        Assert.StartsWith(standby, primary, StringComparison.Ordinal);
        var lost = primary[standby.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Assert.All(lost, row =>
            Assert.True(_written[row] >= allowed, $"row {row} is older than the reported {allowed}")
        );
        Done.Add(
            isAutomatic ? "automatic promotion"
            : lost.Length > 0 ? "lossy promotion"
            : "lossless promotion"
        );
        if (isAutomatic && move.Status.DataTime is not null)
        {
            // The node may return between the decision and the switch.
            var decided = move.Metadata.CreationTimestamp;
            var heard = _heard.Last(each => each.Node == move.Status.SourceNode && each.Time <= decided).Time;
            Assert.True(decided - heard >= TimeSpan.FromSeconds(DataCluster.PromoteAfterSeconds), "too early");
            Assert.True(heard - allowed <= TimeSpan.FromSeconds(DataCluster.MaxLagSeconds), "beyond the maximum lag");
        }

        if (lost.Length == 0)
            return;
        _diverged.Add(primary);
        foreach (var data in _model.Of(_cluster.Claim(move.Spec.ClaimName)!).Where(data => data.Rows == primary))
            data.Rows = standby;
    }

    bool SwitchOver()
    {
        FinishRestore();
        if (_cluster.NodeOf(_claim)?.IsUp != true || IsTerminating)
            return false;
        _cluster.OnWrite = _backups.Add; // from the middle of a promotion, too
        var refusal = _cluster.Promote(_claim);
        _cluster.Settle();
        _cluster.OnWrite = null;
        return refusal is null;
    }

    /// <param name="isOff">Otherwise only its cable is cut, and the user does not claim that it is off.</param>
    bool LosePrimary(bool isOff)
    {
        FinishRestore();
        if (_cluster.NodeOf(_claim) is not { IsUp: true } node || IsTerminating)
            return false;
        if (_random.Next(2) == 0)
            _cluster.Sync();
        Wait(1);
        (isOff ? _cluster.Kill : (Action<DataNode>)_cluster.Cut)(node);
        Wait(_random.Next(8));
        if (_random.Next(2) == 0)
            _log[^1] += $" ({_cluster.Promote(_claim, isOff) ?? "promotes"})";
        Wait(_random.Next(2 * DataCluster.PromoteAfterSeconds));
        if (_random.Next(2) == 0)
            _cluster.Rejoin(node);
        else
            _cluster.Kill(node);
        return true;
    }

    /// <summary>Every running pod writes all the while, also behind a cut cable.</summary>
    void Wait(int seconds)
    {
        var end = _cluster.GetUtcNow().AddSeconds(seconds);
        for (var step = 1; _cluster.GetUtcNow() < end; step = Math.Min(step + 1, 20))
        {
            _cluster.Step(step);
            foreach (var (pod, file) in _cluster.Nodes.SelectMany(node => node.Running.Values).ToList())
                Write(pod.Claims().Single().Name, file);
        }
    }
}
