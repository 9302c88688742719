using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.Faults.Seeded;

/// <summary>
/// A log that several members in this process share, without Raft: whoever proposes or confirms a read, leads. Every member applies it at its own pace. The power is cut now
/// and then, after which all begin anew with what is on the disk.
/// </summary>
sealed class SharedLog(Bug bug, Chance chance)
{
    const int ProposalsBeforeFirstPowerCut = 30;

    readonly Lock _access = new();
    readonly List<byte[]> _entries = [];
    readonly List<MemoryLog> _members = [];

    MemoryLog? _leader;
    long _term;
    int _proposals;
    int _powerCuts;
    int _nextPowerCut = ProposalsBeforeFirstPowerCut;

    /// <summary>Waits for a power cut in progress, so equal counts mean that none overlapped the time between them.</summary>
    public int PowerCuts
    {
        get
        {
            lock (_access) return _powerCuts;
        }
    }

    public MemoryLog Join(IReplicatedState state, Func<ClusterState> current)
    {
        lock (_access)
        {
            _members.Add(new MemoryLog(this, bug, _members.Count, state, current));
            return _members[^1];
        }
    }

    /// <returns>The index for a linearizable read.</returns>
    public long Confirm(MemoryLog member)
    {
        lock (_access)
        {
            if (bug.ConfirmsTerm) Elect(member);
            return _entries.Count;
        }
    }

    public object? Append(MemoryLog proposer, ReadOnlySpan<byte> proposed, long? term)
    {
        lock (_access)
        {
            Elect(proposer);
            if (bug.ChecksTerm && term is { } only && only != _term) throw new NotLeaderException(null);
            proposer.CatchUp(_entries);
            if (++_proposals == _nextPowerCut) CutPower();
            var entry = Batch.Join([.. Batch.Split(proposed).Select(command => Batch.Encode(bug.Committed(command, proposer.Current)))]).ToArray();
            if (bug.Forgotten()) return Pretended(entry, proposer.Current);
            if (bug.KeptToItself()) return proposer.Apply(entry, _entries.Count);
            _entries.Add(entry);
            proposer.Committed = new(_entries.Count, _term);
            var result = proposer.CatchUp(_entries) ?? Pretended(entry, proposer.Current);
            foreach (var member in _members.Where(_ => chance.OneIn(2))) member.CatchUp(_entries);
            return chance.OneIn(15) ? throw new OutcomeUnknownException("the answer was lost") : result;
        }
    }

    public void CatchUp(MemoryLog member)
    {
        lock (_access) member.CatchUp(_entries);
    }

    public void CatchUpAll()
    {
        lock (_access) _members.ForEach(member => member.CatchUp(_entries));
    }

    void Elect(MemoryLog member)
    {
        if (_leader != member) (_leader, _term) = (member, _term + 1);
        member.Committed = new(_entries.Count, _term);
    }

    void CutPower()
    {
        _powerCuts++;
        _nextPowerCut *= 2; // each replays everything, so that more would cost more than they show
        var lost = Math.Min(bug.EntriesNotFlushed, _entries.Count);
        _entries.RemoveRange(_entries.Count - lost, lost);
        foreach (var member in _members)
        {
            member.Restart();
            member.CatchUp(_entries);
        }
    }

    static BatchResult Pretended(ReadOnlySpan<byte> entry, ClusterState state)
    {
        var results = new List<ApplyResult>();
        foreach (var command in Batch.Split(entry))
        {
            (state, var result, _) = StateMachine.Apply(state, command);
            results.Add(result);
        }

        return new BatchResult(1, [.. results]);
    }
}
