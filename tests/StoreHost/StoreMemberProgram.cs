using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Net;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Record = Orchestrator.Model.Meta.Record;
using Orchestrator.Testing;

namespace Orchestrator.StoreHost;

/// <summary>
/// One server's store as a process of its own. Reads commands from standard input, "NUMBER VERB ARGUMENT", and answers on
/// standard output, "NUMBER ANSWER", in whatever order they are done.
/// </summary>
static class StoreMemberProgram
{
    public const string FailpointVariable = "STORE_FAILPOINT";

    /// <summary>Set for one of the first members that comes anew, as a later one does.</summary>
    public const string JoinVariable = "STORE_JOINS";

    /// <summary>The election timeout in milliseconds.</summary>
    public const string ElectionVariable = "STORE_ELECTION_TIMEOUT";

    /// <summary>The members' certificate and key, as PEM. Without it they use no TLS, as those of earlier releases.</summary>
    public const string CertificateVariable = "STORE_CERTIFICATE";

    /// <summary>Set for one that writes a snapshot after each interval, however large its state is beside the log.</summary>
    public const string EagerSnapshotsVariable = "STORE_EAGER_SNAPSHOTS";

    /// <summary>Ends each answer: one that a kill has cut off is none.</summary>
    public const char EndOfAnswer = '\u0003';

    /// <param name="args">
    /// data directory, which member this is, snapshot interval in entries, the bytes of a segment of the log, how many revisions are kept, how many of the following are
    /// members from the start, ADDRESS:RAFTPORT=PEERPORT... One that is no member from the start joins.
    /// </param>
    public static async Task RunAsync(string[] args)
    {
        var tls = Environment.GetEnvironmentVariable(CertificateVariable) is { } pem ? new MemberTls(pem) : null;
        var members = args[6..].Select(each => each.Split('=')).Select(parts => (Raft: IPEndPoint.Parse(parts[0]), Peer: parts[1]))
            .Select(at => new StoreMember(at.Raft, new Uri($"{(tls is null ? "http" : "https")}://{at.Raft.Address}:{at.Peer}")))
            .ToArray();
        var self = members[int.Parse(args[1])];
        var first = int.Parse(args[5]);
        var options = new StoreOptions(args[0], self.Raft, [.. members[..first]])
        {
            SnapshotEveryEntries = long.Parse(args[2]),
            LogSegmentBytes = int.Parse(args[3]),
            HistoryRevisions = int.Parse(args[4]),
            HistoryAge = TimeSpan.MaxValue, // commands bear any time here, and watchers are to see all of them
            PeerAt = raft => members.First(each => each.Raft.Equals(raft)).Peer,
            Tls = tls?.Raft,
            Join = int.Parse(args[1]) >= first || Environment.GetEnvironmentVariable(JoinVariable) is not null,
        };
        options = options.WithTiming(Environment.GetEnvironmentVariable(ElectionVariable) is { } timeout ? new() { ElectionTimeout = TimeSpan.FromMilliseconds(int.Parse(timeout)) } : ClusterTiming.Default);

        var channels = new ConcurrentDictionary<StoreMember, Peer.PeerClient>();
        if (Environment.GetEnvironmentVariable(FailpointVariable) is { } failpoint) ArmedFailpoint.Arm(failpoint);
        if (options.Join) await ClusterStore.FetchSnapshotAsync(options, members[..first].Select(Connect), minIndex: 0, CancellationToken.None);
        await using var store = await OpenOrRebuildAsync();
        await using var server = await ServeAsync(store, new IPEndPoint(self.Raft.Address, self.Peer.Port), tls);
        _ = ClaimAlwaysAsync(store);
        _ = EndWhenFailedAsync(store);
        if (Environment.GetEnvironmentVariable(EagerSnapshotsVariable) is not null) _ = SnapshotAlwaysAsync(store.Log, options.SnapshotEveryEntries);
        Say("0 ready");

        while (await Console.In.ReadLineAsync() is { } line)
        {
            var words = line.Split(' ');
            _ = AnswerAsync(store, members, words[0], words[1], words.Length > 2 ? words[2] : "");
        }

        async Task<ClusterStore> OpenOrRebuildAsync()
        {
            try
            {
                return await OpenAsync();
            }
            catch (CorruptDataException damage) when (members.Length > 1)
            {
                await Console.Error.WriteLineAsync(damage.Message);
                // As orchd does: the others may be about to choose another leader.
                await Eventually.HoldsAsync(() => IsRebuiltAsync(damage), "the data of a leader");
                return await OpenAsync();
            }
        }

        async Task<bool> IsRebuiltAsync(CorruptDataException damage)
        {
            try
            {
                await ClusterStore.RebuildAsync(options, members.Where(each => each != self).Select(Connect), damage, CancellationToken.None);
                return true;
            }
            catch (NoLeaderException)
            {
                return false;
            }
        }

        Task<ClusterStore> OpenAsync() => ClusterStore.OpenAsync(
            options,
            Connect,
            TimeProvider.System,
            () => Guid.NewGuid().ToString("N"),
            async state => await RaftStateLog.OpenAsync(
                options, state, NullLoggerFactory.Instance, bug => Environment.FailFast(bug.ToString()), CancellationToken.None));

        Peer.PeerClient Connect(StoreMember member) => channels.GetOrAdd(member, each =>
        {
            var handler = GrpcHandler.Create(options.Timing.PeerConnect, options.Timing.PeerPing);
            if (tls is not null) handler.SslOptions = tls.Client;
            return new Peer.PeerClient(GrpcChannel.ForAddress(each.Peer, new GrpcChannelOptions { HttpHandler = handler }));
        });
    }

    static async Task<WebApplication> ServeAsync(ClusterStore store, IPEndPoint at, MemberTls? tls)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(at, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            if (tls is not null) listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => new(tls.Server) });
        }));
        builder.Services.AddGrpc();
        builder.Services.AddSingleton(store);
        var server = builder.Build();
        server.MapGrpcService<PeerService>();
        await server.StartAsync();
        return server;
    }

    /// <summary>Claims the leadership whenever it has it, as the controllers' host does.</summary>
    static async Task ClaimAlwaysAsync(ClusterStore store)
    {
        while (true)
        {
            var claim = await store.ClaimLeadershipAsync(CancellationToken.None);
            var lost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await using var registration = claim.Lost.Register(lost.SetResult);
            await lost.Task;
        }
    }

    static async Task SnapshotAlwaysAsync(IStateLog log, long entries)
    {
        while (true)
        {
            await log.WaitForAppliedAsync(log.AppliedIndex + entries, CancellationToken.None);
            log.WantSnapshot();
        }
    }

    /// <summary>A server whose log has failed ends, as orchd does.</summary>
    static async Task EndWhenFailedAsync(ClusterStore store)
    {
        var cause = await store.Failed;
        await Console.Error.WriteLineAsync($"the log failed: {cause.Message}");
        Environment.Exit(1);
    }

    static async Task AnswerAsync(ClusterStore store, StoreMember[] members, string number, string verb, string argument)
    {
        try
        {
            switch (verb)
            {
                case "write":
                    var command = new Command($"write-{argument}", DateTimeOffset.UtcNow, "test")
                    {
                        Operations = [new Create(new Record { Metadata = new ObjectMeta { Name = argument, Uid = argument } })],
                    };
                    var result = await store.WriteAsync(command);
                    Say($"{number} {(result is Applied applied ? $"ok {applied.Revision}" : $"refused {result.GetType().Name}")}");
                    break;
                case "read":
                    Say($"{number} {Names(await store.ReadAsync())}");
                    break;
                case "command":
                    Say($"{number} {StoreText.Of(await store.WriteAsync(ModelJson.Decode<Command>(Convert.FromBase64String(argument))))}");
                    break;
                case "objects":
                    Say($"{number} {StoreText.Of(await store.ReadAsync(), prefix: argument)}");
                    break;
                case "decided":
                    Say($"{number} {StoreText.Of(await DecidedReads.ReadAsync(store), prefix: argument)}");
                    break;
                case "follow":
                    await foreach (var revision in store.WatchAsync(long.Parse(argument))) Say($"{number} {StoreText.Of(revision)}");
                    break;
                case "has":
                    Say($"{number} {(await store.ReadAsync()).Find(new ResourceKey(Record.KindName, "", argument)) is not null}");
                    break;
                case "names":
                    Say($"{number} {Names(store.Current)}");
                    break;
                case "state":
                    var log = (RaftStateLog)store.Log;
                    Say($"{number} {store.Current.Revision} {Hash(store.Current)} {log.AppliedIndex} {log.SnapshotIndex} {store.IsLeader}");
                    break;
                case "content":
                    var records = (await store.ReadAsync()).All<Record>(Record.KindName).ToList();
                    var hash = new XxHash128();
                    foreach (var record in records) hash.Append(ModelJson.Encode(record));
                    Say($"{number} {records.Count} {Convert.ToHexString(hash.GetCurrentHash())}");
                    break;
                case "leads":
                    Say($"{number} {store.IsLeader}");
                    break;
                case "term":
                    Say($"{number} {store.Log.Term}");
                    break;
                case "backup":
                    using (var backup = await store.BackupAsync(CancellationToken.None))
                    {
                        await using (var file = File.Create(argument)) await backup.Content.CopyToAsync(file);
                        Say($"{number} {backup.Revision} {backup.Objects}");
                    }

                    break;
                case "fail":
                    ArmedFailpoint.Arm(argument);
                    Say($"{number} ok");
                    break;
                case "snapshot":
                    store.Log.WantSnapshot();
                    Say($"{number} ok");
                    break;
                case "spare":
                    Failpoints.Set(null);
                    Say($"{number} ok");
                    break;
                case "last":
                    var entries = ((RaftStateLog)store.Log).Entries;
                    Say($"{number} {entries.Last} {entries.Last - entries.Committed}");
                    break;
                case "members":
                    Say($"{number} {string.Join(',', store.Members.Select(each => each.Port))}");
                    break;
                case "add" or "remove":
                    await store.ChangeMembersAsync(members.Single(each => each.Raft.Port == int.Parse(argument)).Raft, verb == "add", CancellationToken.None);
                    Say($"{number} ok");
                    break;
                case "watch":
                    await foreach (var revision in store.WatchAsync(long.Parse(argument)))
                    {
                        Say($"{number} {revision.Revision} {string.Join(',', revision.Changes.Select(change => change.Key.Name))}");
                    }

                    break;
                default:
                    Say($"{number} error unknown verb {verb}");
                    break;
            }
        }
        catch (Exception error)
        {
            Say($"{number} error {error.GetType().Name} {error.Message.ReplaceLineEndings(" ")}");
        }
    }

    static string Names(ClusterState state) => string.Join(',', state.All<Record>(Record.KindName).Select(record => record.Name));

    static string Hash(ClusterState state) => Convert.ToHexString(XxHash128.Hash(ModelJson.Encode(Snapshot.Of(state))));

    static void Say(string line)
    {
        lock (Console.Out)
        {
            Console.Out.WriteLine(line + EndOfAnswer);
            Console.Out.Flush();
        }
    }
}
