using System.Net;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>
/// Says in the store who this server is, whenever that has changed; and, while it hears of no leader, asks the others whether it has been removed:
/// a removed member is not told.
/// </summary>
sealed partial class ServerRegistration(
    ClusterStore store, PeerClients peers, KnownServers servers, ControlPlaneOptions options, TimeProvider clock, IHostApplicationLifetime life, ILogger<ServerRegistration> log,
    VipMonitor? vipMonitor = null)
    : BackgroundService
{
    /// <summary>Between looks.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    TimeSpan AskTimeout => options.Timing.PeerCall;

    /// <summary>The others send a new voter all that it lacks first.</summary>
    static readonly TimeSpan PromoteTimeout = TimeSpan.FromMinutes(5);

    /// <summary>So often without a leader, before the others are asked.</summary>
    const int PatientLooks = 2;

    bool _hasUpgradeSnapshot, _hasWarned;

    ServerInfo Self => new(options.ServerName, store.Self.ToString(), options.ApiAddress.ToString().TrimEnd('/'), options.Version)
    {
        Words = Vocabulary.Own.Id,
        PodEncryption = options.PodEncryption,
        Features = ServerInfo.FeatureNames,
        Vip = options.Vip is { } vip ? new($"{vip}", $"https://{new IPEndPoint(vip, options.ApiAddress.Port)}", options.HasIngress) : null,
    };

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var alone = 0;
        var hasVoted = false;
        using PeriodicTimer timer = new(Pause, clock);
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                alone = store.Leader is null ? alone + 1 : 0;
                hasVoted |= store.Members.Contains(store.Self);
                if (!options.Learner && !hasVoted) await PromoteAsync(stoppingToken); // also if a leader was lost in the middle of it
                else if (store.Leader is not null)
                {
                    await RegisterAsync(stoppingToken);
                    if (!options.HasIngress && Mesh.MemberCidrs.Remove(store.Current, options.ServerName) is { } removal) await WriteAsync([removal], stoppingToken);
                    if (Mesh.EncryptionSwitch.Chosen(store.Current, options.PodEncryption) is { } option && Mesh.EncryptionSwitch.Decide(store.Current, option) is { } change && await WriteAsync([change], stoppingToken) is Applied) Switched(option);
                    servers.Heard(ServerInfo.All(store.Current).Select(server => server.Api));
                }

                if (alone > PatientLooks && await IsRemovedAsync(stoppingToken))
                {
                    Removed(options.ServerName);
                    if (vipMonitor is not null) await vipMonitor.LeaveAsync();
                    life.StopApplication();
                    return;
                }

                if (alone == 0) await timer.WaitForNextTickAsync(stoppingToken);
                else await Task.Delay(Pause, clock, stoppingToken);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception later) when (later is StoreUnavailableException or IOException or UnauthorizedAccessException)
            {
                if (later is not StoreUnavailableException) NotNoted(later.Message); // a full disk
                await Task.Delay(Pause, clock, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    async Task RegisterAsync(CancellationToken token)
    {
        var state = store.Current;
        if (Self.Put(state) is not { } operation) return;
        if (!await TrySnapshotBeforeUpgradeAsync(token)) return;
        if (WordsRecord.Put(state) is { } words) await WriteAsync([words], token); // another server of this release may have been faster
        if (await WriteAsync([operation, .. WordsRecord.Unused(state)], token) is Applied) Registered(options.ServerName, store.Self);
    }

    /// <summary>While this server's record names its earlier release, the cluster writes nothing that this release can't read.</summary>
    async Task<bool> TrySnapshotBeforeUpgradeAsync(CancellationToken token)
    {
        if (_hasUpgradeSnapshot || store.LocalSnapshots is null) return true;
        var stored = ServerInfo.All(await store.ReadAsync(token)).FirstOrDefault(server => server.Name == options.ServerName);
        if (stored is null || stored.Version == options.Version) return true;
        try
        {
            var path = store.SaveLocalSnapshot(LocalSnapshots.BeforeUpgrade);
            SavedBeforeUpgrade(stored.Version, path);
            return _hasUpgradeSnapshot = true;
        }
        catch (Exception failure) when (failure is DiskFullException or IOException)
        {
            if (!_hasWarned) UpgradeWaits(failure.Message);
            options.Outcomes.For(DependencyChecks.Snapshots, "before the upgrade", retention: 10 * Pause).Failed(failure.Message);
            _hasWarned = true;
            return false;
        }
    }

    [LoggerMessage(8604, LogLevel.Information, "The cluster's pod encryption is now {Mode}")]
    partial void Switched(string mode);

    [LoggerMessage(7610, LogLevel.Information, "Saved the state from before the upgrade of version {Version} as {Path}")]
    partial void SavedBeforeUpgrade(string version, string path);

    [LoggerMessage(7611, LogLevel.Error, "New features stay off until a snapshot from before the upgrade is saved; will retry: {Problem}")]
    partial void UpgradeWaits(string problem);

    Task<ApplyResult> WriteAsync(IReadOnlyList<Operation> operations, CancellationToken token) =>
        store.WriteAsync(new Command(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), ClusterStore.ServerAuthorPrefix + options.ServerName) { Operations = operations }, token);

    /// <summary>
    /// Has the others make this server one that votes: until then nobody tells it who leads. Refused while another change of the members is under way; the next look tries again.
    /// </summary>
    async Task PromoteAsync(CancellationToken token)
    {
        foreach (var server in servers.Where(server => server != options.ApiAddress))
        {
            try
            {
                var request = new PromoteMemberRequest { Name = options.ServerName };
                await new Maintenance.MaintenanceClient(peers.Channel(server)).PromoteMemberAsync(request, deadline: DateTime.UtcNow + PromoteTimeout, cancellationToken: token);
                return;
            }
            catch (RpcException removed) when (removed.StatusCode == StatusCode.PermissionDenied)
            {
                return; // IsRemovedAsync says so
            }
            catch (RpcException refused) when (!token.IsCancellationRequested)
            {
                NotPromoted(options.ServerName, refused.Status.Detail);
            }
        }
    }

    /// <summary>True when another server has a leader and neither a vote nor a learner of this one's address.</summary>
    async Task<bool> IsRemovedAsync(CancellationToken token)
    {
        foreach (var server in servers.Where(server => server != options.ApiAddress)) // the state here may be empty until there is a leader
        {
            try
            {
                var asked = new Maintenance.MaintenanceClient(peers.Channel(server));
                var deadline = DateTime.UtcNow + AskTimeout;
                var status = await asked.StatusAsync(new StatusRequest(), deadline: deadline, cancellationToken: token);
                if (status.Leader.Length == 0) continue;
                var members = await asked.ListMembersAsync(new ListMembersRequest(), deadline: deadline, cancellationToken: token);
                return members.Members.All(member => member.Raft != Self.Raft);
            }
            catch (RpcException refused) when (refused.StatusCode == StatusCode.PermissionDenied)
            {
                return true; // the cluster's word: a server may ask this unless it was removed
            }
            catch (RpcException) when (!token.IsCancellationRequested)
            {
                // Away; another one may know.
            }
        }

        return false;
    }

    [LoggerMessage(EventIds.ServerRegistered, LogLevel.Information, "Server {Name} is registered at {Raft}")]
    partial void Registered(string name, IPEndPoint raft);

    [LoggerMessage(EventIds.ServersNotNoted, LogLevel.Error, "Failed to persist the list of servers; will retry: {Problem}")]
    partial void NotNoted(string problem);

    [LoggerMessage(EventIds.NotPromoted, LogLevel.Information, "Server {Name} is not a voter yet: {Why}")]
    partial void NotPromoted(string name, string why);

    [LoggerMessage(EventIds.ServerRemoved, LogLevel.Error, "Server {Name} was removed from the cluster, and stops. To rejoin, run `orchd reset --keep-volumes` and join with a new token")]
    partial void Removed(string name);
}
