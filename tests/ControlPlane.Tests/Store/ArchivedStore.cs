using Orchestrator.Contracts.Outcomes;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Store.Archive;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>A store without Raft that keeps few revisions in memory, so that reads go to its archive.</summary>
sealed class ArchivedStore : IAsyncDisposable
{
    public const string Controller = "controller";

    readonly TempDirectory _temp = new();
    ClusterStore? _store;

    public ArchivedStore() => Options = HistoryPolicy.Options(new(Clock), new OutcomeLog(TimeProvider.System));

    public TwoClocks Clock { get; } = new();

    /// <summary>For the next start. Null runs as an earlier release.</summary>
    public ArchiveOptions? Options { get; set; }

    public ClusterStore Store => _store ?? throw new InvalidOperationException("the store is closed");

    public HistoryArchive Archive => Store.Archive ?? throw new InvalidOperationException("it has no archive");

    public string Directory => _temp["history"];

    public static ConfigMap Map(string @namespace, string name, object value) =>
        new()
        {
            Metadata = new()
            {
                Name = name,
                Namespace = @namespace,
                Uid = $"{@namespace}/{name}",
            },
            Data = new Dictionary<string, string> { ["key"] = $"{value}" },
        };

    public byte[] Snapshot()
    {
        using MemoryStream snapshot = new();
        ((ScriptedLog)Store.Log).State.Freeze()(snapshot);
        return snapshot.ToArray();
    }

    /// <summary>Stopping flushes nothing, as in a crash.</summary>
    /// <param name="snapshot">Null for its own.</param>
    public async Task StartAsync(byte[]? snapshot = null, Action? whileStopped = null)
    {
        snapshot ??= _store is null ? null : Snapshot();
        await (_store?.DisposeAsync() ?? default);
        whileStopped?.Invoke();
        _store = await ClusterStore.OpenAsync(
            new(_temp.Path, ScriptedLog.Here, [new(ScriptedLog.Here, new("http://127.0.0.1:1"))])
            {
                HistoryRevisions = Options is null ? 16_384 : 4,
                Archive = Options,
                Keys = new KeyFile(_temp["keys"]),
            },
            _ => throw new InvalidOperationException("there is no other server"),
            Clock,
            () => $"{Guid.NewGuid()}",
            state =>
            {
                if (snapshot is not null)
                    state.Load(new MemoryStream(snapshot), 1);
                return Task.FromResult<IStateLog>(new ScriptedLog(state));
            }
        );
    }

    public Task<long> PutAsync(Resource resource, string author = "alice") =>
        WriteAsync(author, Store.Current.Find(resource.Key) is null ? new Create(resource) : new Update(resource));

    public async Task<long> WriteAsync(string author, params Operation[] operations)
    {
        Command command = new($"{Guid.NewGuid()}", Clock.GetUtcNow(), author)
        {
            Operations = operations,
            Fence = author == Controller ? new() { LeaderEpoch = 0 } : null,
        };
        return Assert.IsType<Applied>(await Store.WriteAsync(command)).Revision;
    }

    /// <summary>Pushes all earlier revisions out of memory and snapshots.</summary>
    public async Task EvictAsync()
    {
        for (var i = 0; i < 8; i++)
            await PutAsync(
                new Model.Meta.Record
                {
                    Metadata = new() { Name = "filler", Uid = "filler" },
                    Data = $"{Store.Current.Revision}",
                }
            );
        Archive.Flush();
    }

    public string? ValueAt(long revision, string @namespace = "shop") =>
        Store
            .PastAt(new(revision, null), new(@namespace))
            .State.Find<ConfigMap>(ConfigMap.KindName, @namespace, "settings")
            ?.Data["key"];

    public IEnumerable<string> FailingChecks() =>
        Options?.Outcomes.Report().Outcomes.Where(each => each.ConsecutiveFailures > 0).Select(each => each.Check)
        ?? [];

    public async ValueTask DisposeAsync()
    {
        await (_store?.DisposeAsync() ?? default);
        _temp.Dispose();
    }

    /// <summary>A monotonic clock, and a wall clock that may be off. Timers are real.</summary>
    public sealed class TwoClocks : TimeProvider
    {
        public TimeSpan Uptime { get; set; }

        public TimeSpan Error { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Uptime.Ticks;

        public override DateTimeOffset GetUtcNow() => new DateTimeOffset(2027, 1, 1, 0, 0, 0, default) + Uptime + Error;
    }
}
