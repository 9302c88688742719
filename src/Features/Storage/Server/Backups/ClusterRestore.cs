using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Registry;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.Volumes.Backups;

/// <summary>Turns a backup into the data of a cluster's only server.</summary>
/// <param name="output">Gets progress, and what the operator has to know.</param>
public sealed class ClusterRestore(
    StoreOptions store,
    RegistryStorage registry,
    CredentialFiles credentials,
    TextWriter output,
    TimeProvider clock
)
{
    /// <summary>A resourceVersion has room for 560,000 jumps.</summary>
    const int MaxExtraJumps = 10_000;

    const long RevisionsPerSecond = 100_000;

    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    byte[]? _clusterKey;

    public bool KeepsIdentity { get; init; }

    /// <summary>Restores a <see cref="ClusterCopy"/>, also while a server of the backup responds.</summary>
    public bool AsCopy { get; init; }

    /// <summary>Where the volumes are; null for a backup in a file, which has none.</summary>
    public BackupRepository? Target { get; init; }

    /// <summary>Nodes that joined after the backup, and may hold volumes.</summary>
    public IReadOnlyList<string> LaterNodes { get; init; } = [];

    public int WaitSeconds { get; init; }

    public required TimeSpan CertificateLife { get; init; }

    /// <summary>The network options that the backed-up servers had, each after a space.</summary>
    public string ServerOptions { get; private set; } = "";

    /// <summary>The newest snapshot, or the one whose id begins so.</summary>
    /// <exception cref="IOException">There is none, or no single one.</exception>
    public static BackupSnapshot Pick(IReadOnlyList<BackupSnapshot> oldestFirst, string? id)
    {
        if (id is not null)
            return oldestFirst.Where(each => each.Id.StartsWith(id, StringComparison.Ordinal)).ToList() is [var only]
                ? only
                : throw new IOException($"no single snapshot begins with {id}; --list shows them");
        var newest = oldestFirst[^1];
        if (
            newest.Schedule.Contains(CopyOrigin.SeriesMark, StringComparison.Ordinal)
            && OtherIncarnation(oldestFirst, newest) is { } other
        )
            throw new IOException(
                $"the newest snapshot is of a copy that was activated; choose it or the original's with --snapshot:\n{Describe(other)}\n{Describe(newest)}"
            );
        return oldestFirst
            .SkipWhile(each => each.Schedule != newest.Schedule)
            .All(each => each.Schedule == newest.Schedule)
            ? newest
            : throw new IOException(
                "two copies of the cluster have written to this target in turn; choose a snapshot with --list and --snapshot"
            );
    }

    /// <summary>The last snapshot that another incarnation of the cluster wrote. Every restore starts a new series.</summary>
    public static BackupSnapshot? OtherIncarnation(IReadOnlyList<BackupSnapshot> oldestFirst, BackupSnapshot chosen) =>
        oldestFirst.LastOrDefault(each => each.Schedule != chosen.Schedule);

    public static string Describe(BackupSnapshot snapshot) =>
        $"{snapshot.Id[..ResticRepository.ShortIdLength]}  {DateTimeOffset.FromUnixTimeSeconds(snapshot.UnixSeconds):u}  {snapshot.Schedule}  {ByteSize.Text(snapshot.Bytes)}";

    /// <inheritdoc cref="RegistryRestore.RunAsync"/>
    public async Task<(StoreContent Content, IReadOnlyList<string> MissingImages)> RunAsync(
        string backup,
        SnapshotDecryption decryption,
        CancellationToken token
    )
    {
        var restored = await RegistryRestore.RunWithAsync(
            backup,
            store,
            registry,
            decryption,
            state => PrepareAsync(state, decryption, token),
            token
        );
        if (KeepsIdentity && _clusterKey is not null)
            ClusterIdentity.Install(
                restored.Content.State,
                store.ServerName,
                _clusterKey,
                credentials,
                CertificateLife
            );
        if (RestoreEpoch.AwaitedNodes(restored.Content.State).ToList() is [_, ..] awaited)
            output.WriteLine(
                $"No pod starts on a built-in volume until these nodes have rejoined or were removed with `orch node rm`: {string.Join(", ", awaited)}"
            );
        output.WriteLine(
            "A node that joined after the backup may hold newer data. It is awaited only if a rejoining node has seen it, or --expect-node names it."
        );
        if (restored.Content.State.IsCopy())
        {
            credentials.WriteSecret(ClusterCopy.VipHoldFile, "");
            output.WriteLine(CopyNotice.Text);
        }

        return restored;
    }

    async Task<ClusterState> PrepareAsync(ClusterState state, SnapshotDecryption decryption, CancellationToken token)
    {
        var now = clock.GetUtcNow();

        // Run again, they would replace data that is newer than this state.
        state = VolumeOperations
            .Active(state)
            .ToList()
            .Aggregate(state, (next, each) =>
                next.With(
                    each.With(
                        each.Status with
                        {
                            Phase = VolumeOperationPhase.Failed,
                            Message = "the cluster was restored from a backup",
                            CompletionTime = now,
                        }
                    )
                )
            );
        if (LaterNodes.FirstOrDefault(name => !MemberRecord.IsName(name)) is { } invalid)
            throw new IOException($"nothing was restored, because \"{invalid}\" is not a node name (--expect-node)");
        state = ExpectedNodes
            .Create(state, LaterNodes, "the restore named it", () => $"{Guid.NewGuid()}")
            .Aggregate(state, (next, operation) => next.Offline(operation, now));
        if (AsCopy)
            state = CopyOrigin.Mark(state).Aggregate(state, (next, operation) => next.Offline(operation, now));
        state = state.Offline(UserSuspension.Begin(state, UserRecord.Admin), now);
        output.WriteLine(
            $"All users but {UserRecord.Admin} are suspended, because the backup lacks later revocations. "
                + "Review `orch user ls` and the role bindings, then run `orch user confirm NAME`."
        );
        foreach (var user in UserRecord.All(state).Where(user => KeepsIdentity && user.Expires is not null))
            output.WriteLine($"  user {user.Name}: orch user confirm {user.Name}");
        if (!KeepsIdentity && Target is null)
            return state;

        if (!AsCopy && await FindLiveServerAsync(CopyOrigin.ServersOf(state), token) is { } alive)
            throw new IOException(
                $"nothing was restored, because {alive}. Its state is newer: "
                    + "`orchd server recover` there keeps it. Otherwise stop it first, or pass --copy to run a second copy of every workload"
            );
        if (KeepsIdentity)
        {
            _clusterKey = ClusterIdentity.KeyOf(state, decryption.AllKeys(), ClusterIdentity.KeyIn(credentials));
            output.WriteLine("These have access again, even if it was revoked after the backup. To revoke it:");
            foreach (var line in ClusterIdentity.Admitted(state, now))
                output.WriteLine($"  {line}");
            output.WriteLine(
                "The same holds for agents that were added later, and for service accounts and their role bindings."
            );
            state = ClusterIdentity.WithOnlyServer(state, store.ServerName, now);
        }
        else
        {
            ClusterAuthority.Found(credentials, store.ServerName, CertificateLife, now);
            _clusterKey = ClusterIdentity.KeyIn(credentials);
        }

        var taken = ClusterIdentity.TimeOf(state) ?? now;
        if (Target is not null && _clusterKey is not null)
            state = WithRecovery(state, Target, _clusterKey, now);
        return state with { Revision = RevisionAfter(state.Revision, now - taken) };
    }

    /// <summary>Grows with the backup's age, so that a second restore also passes the revisions that clients saw after the first.</summary>
    internal static long RevisionAfter(long revision, TimeSpan age)
    {
        var (hours, seconds) = Math.DivRem((long)Math.Max(0, age.TotalSeconds), 3600);
        return (
                ((revision / OfflineStore.RevisionBump) + 1 + Math.Min(hours, MaxExtraJumps))
                * OfflineStore.RevisionBump
            ) + (seconds * RevisionsPerSecond);
    }

    ClusterState WithRecovery(ClusterState state, BackupRepository target, byte[] clusterKey, DateTimeOffset now)
    {
        var settings = BackupSettings.Of(state)
            ?? throw new IOException("the snapshot is not a scheduled backup of a cluster");
        var progress = BackupProgress.Of(state, settings);
        ServerOptions = progress.ServerOptions;
        var saved = SavedVolume.All(state, settings).ToDictionary(each => each.ClaimKey());
        foreach (
            var (claim, _) in SavedVolume.Covered(state).Where(each => each.Volume.Status.Usage != VolumeUsage.Unused)
        )
            output.WriteLine(
                saved.GetValueOrDefault(claim.Key) is { } volume
                    ? $"claim {claim.Namespace}/{claim.Name}: {ByteSize.Text(volume.Bytes)} of {volume.Taken:u}, unless a node still has its data"
                    : $"Not in this backup: claim {claim.Namespace}/{claim.Name}"
            );
        foreach (var mount in SavedMount.All(state))
            output.WriteLine(
                $"{mount.Mount}: {ByteSize.Text(mount.Bytes)} of {mount.Taken:u}, once a machine of that name joins without it"
            );
        foreach (var mount in BindMount.Covered(state).Except(SavedMount.All(state).Select(each => each.Mount)))
            output.WriteLine($"Not in this backup: {mount}");
        foreach (var excluded in SavedVolume.Excluded(state))
            output.WriteLine($"Not in this backup: {excluded}");

        // A compromised cluster knew the recovery key.
        if (!KeepsIdentity)
            output.WriteLine(
                "Scheduled backups are suspended. Once the volumes are back, schedule them with a new key and target."
            );
        List<Operation> operations =
        [
            state.Put(
                BackupSettings.Name,
                settings with
                {
                    Root = target.Root,
                    SealedTarget = ClusterKey.Seal(clusterKey, target.ToByteArray()),
                    Id = BackupSettings.NewId(),
                    Since = now,
                    Requested = 0,
                    Suspended = settings.Suspended || !KeepsIdentity,
                    ResumesOnActivation = settings.ResumesOnActivation && KeepsIdentity,
                }
            ),
            state.Put(
                BackupProgress.Name,
                progress with
                {
                    Run = null,
                    Activity = null,
                    Saved = progress.Started,
                    Failures = [],
                }
            ),
            .. Recovery.Begin(state, settings, WaitSeconds),
        ];
        return operations.Aggregate(state, (next, operation) => next.Offline(operation, now));
    }

    /// <param name="servers">Names and Raft endpoints.</param>
    /// <returns>Which of them responds, as a clause; null if none does.</returns>
    internal static async Task<string?> FindLiveServerAsync(
        IEnumerable<KeyValuePair<string, string>> servers,
        CancellationToken token
    )
    {
        var outcomes = await Task.WhenAll(
            servers.Select(async server =>
                await Knock.AtAsync(IPEndPoint.Parse(server.Value), ConnectTimeout, token) == SocketError.Success
                    ? $"server {server.Key} still responds at {server.Value}"
                    : null
            )
        );
        return outcomes.FirstOrDefault(each => each is not null);
    }
}
