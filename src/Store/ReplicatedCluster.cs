using System.Collections.Concurrent;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store.Memory;

namespace Orchestrator.Store;

/// <summary>
/// The cluster's state as the log's replicated state: entries are batches of commands, applied by the model.
/// </summary>
sealed class ReplicatedCluster(int historyRevisions, TimeSpan historyAge, long historyBytes, KeyFile? keys = null, MemoryBudget? memory = null) : IReplicatedState
{
    readonly ConcurrentDictionary<string, Forwarded> _forwarded = new();
    ClusterState _current = ClusterState.Empty;
    long _commandsApplied;
    long _obsoleteIndex;
    bool _mayHaveSecrets; // on disk; a new cluster has nothing to erase when it gets its key

    /// <summary>The state after the last applied entry.</summary>
    public ClusterState Current => Volatile.Read(ref _current);

    public History History { get; } = new(historyRevisions, historyAge, historyBytes, memory);

    /// <summary>
    /// Counts the commands applied here. Tells how many answers the state may have forgotten since an earlier count.
    /// </summary>
    public long CommandsApplied => Interlocked.Read(ref _commandsApplied);

    /// <summary>Log entries up to this index, and snapshots before it, may hold Secrets in plaintext, under a replaced key, or purged.</summary>
    public long ObsoleteIndex => Volatile.Read(ref _obsoleteIndex);

    /// <summary>Null while the cluster does not encrypt.</summary>
    /// <exception cref="MissingKeyException">This server lacks it.</exception>
    public EncryptionKey? ActiveKey(ClusterState state) => SecretRecords.ActiveKeyId(state) is { } id ? Key(id) : null;

    /// <summary>Catches the result of a command that this server sends to the leader, which therefore need not return the objects.</summary>
    public Forwarded Await(string requestId) => _forwarded[requestId] = new(this, requestId);

    public object? Apply(ReadOnlySpan<byte> entry, long index, object? meaning)
    {
        var keyId = Batch.KeyIdOf(entry);
        if (keyId is not null) entry = Batch.Decrypt(entry, Key(keyId));
        var commands = meaning as IReadOnlyList<Command> ?? Batch.Split(entry);
        var results = new ApplyResult[commands.Count];
        var state = _current;
        if (Batch.HasSecret(commands))
        {
            _mayHaveSecrets = true;
            if (keyId != SecretRecords.ActiveKeyId(state)) Volatile.Write(ref _obsoleteIndex, index); // proposed before its leader applied a rotation
        }

        for (var i = 0; i < results.Length; i++)
        {
            var transition = StateMachine.Apply(state, commands[i]);
            results[i] = transition.Result;
            if (_forwarded.TryGetValue(commands[i].RequestId, out var forwarded)) forwarded.Result ??= transition.Result;
            if (transition.Next.Revision != state.Revision)
            {
                // Without the answers, which nobody reads in the past: they would keep every one alive.
                var changes = new RevisionChanges(transition.Next.Revision, commands[i].Time, commands[i].Author, transition.Changes) { Bytes = RetainedSize.Of(transition.Changes), IsFenced = commands[i].Fence is not null };
                History.Add(changes, transition.Next with { Answers = Answers.None });
                foreach (var change in transition.Changes)
                {
                    if (change.After is Record record) RecordChanged(record, index);
                }
            }

            state = transition.Next;
        }

        // The state first: whoever is woken by a revision finds a state that has it.
        var grew = state.Revision != _current.Revision;
        Volatile.Write(ref _current, state);
        Interlocked.Add(ref _commandsApplied, results.Length);
        if (grew)
        {
            memory?.Objects = state.Count;
            History.Announce();
        }

        return new BatchResult(index, results);
    }

    public Action<Stream> Freeze()
    {
        var (frozen, kept) = Frozen();
        var encryption = ActiveKey(frozen) is { } key ? new SnapshotEncryption([key]) : null;
        kept = kept with { ObsoleteIndex = ObsoleteIndex };
        return stream => StateSnapshot.Write(stream, frozen, kept, encryption);
    }

    /// <summary>The state with the history that led to it, also while entries are being applied.</summary>
    public (ClusterState State, KeptHistory Kept) Frozen()
    {
        while (true)
        {
            var (state, kept) = (Current, History.Kept());
            if (kept.Revision == state.Revision) return (state, kept);
            Thread.Yield(); // an entry was half way between the two
        }
    }

    public void Load(Stream source, long index)
    {
        var (state, kept) = StateSnapshot.Read(source, new SnapshotDecryption(keys is null ? [] : [keys]));
        _ = ActiveKey(state); // fails now, and not at the next Secret
        _mayHaveSecrets = true;
        Volatile.Write(ref _obsoleteIndex, kept.ObsoleteIndex);
        Volatile.Write(ref _current, state);

        // How many commands went by is not known; any answer may have been forgotten.
        Interlocked.Add(ref _commandsApplied, Answers.Limit);
        memory?.Objects = state.Count;
        History.Restart(kept);
    }

    void RecordChanged(Record record, long index)
    {
        if (record.Key == SecretRecords.ActiveKey) _ = Key(record.Data); // fails now, and not at the next Secret
        else if (SecretRecords.PurgedBy(record) is { } secret) History.Purge(secret);
        else return;
        if (_mayHaveSecrets) Volatile.Write(ref _obsoleteIndex, index);
    }

    EncryptionKey Key(string id) => keys?[id] ?? throw new MissingKeyException([id], []);

    public sealed class Forwarded(ReplicatedCluster cluster, string requestId) : IDisposable
    {
        /// <summary>Null until the command is applied here; also if a snapshot brought it.</summary>
        public ApplyResult? Result { get; set; }

        public void Dispose() => cluster._forwarded.TryRemove(KeyValuePair.Create(requestId, this));
    }
}
