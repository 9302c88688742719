using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Nodes;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>Sends a <see cref="VipHealth"/> to the edge process. Returns null if that does not respond.</summary>
public delegate Task<VipStatus?> VipReport(int health, CancellationToken token);

/// <summary>Reports this server's health to the election in its edge process, and keeps the outcome for the status.</summary>
public sealed partial class VipMonitor(
    ClusterStore store,
    CredentialFiles credentials,
    ControlPlaneOptions options,
    VipReport report,
    TimeProvider clock,
    ILogger<VipMonitor> log
) : BackgroundService
{
    static readonly TimeSpan Interval = ClusterTiming.VipReport;

    /// <summary>Longer than any takeover or handover.</summary>
    static readonly TimeSpan Patience = ClusterTiming.VipSettling;

    readonly string _vip = $"{options.Vip}";
    readonly TaskCompletionSource _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile Dictionary<string, long> _problemsSince = [];
    volatile string _holder = "";
    volatile bool _isLeaving;

    VipHealth Health =>
        _isLeaving ? VipHealth.Leaving
        : !SubjectAltNames.Of(credentials.Current.Certificate).All.Contains(_vip) ? VipHealth.NoApi
        : store.Leader is null ? VipHealth.NoQuorum
        : store.Current.Find<Node>(Node.KindName, "", options.ServerName) is { Spec.Unschedulable: true }
            ? VipHealth.Cordoned
        : VipHealth.Healthy;

    /// <summary>Waits until this server has handed the address over, if another can take it.</summary>
    public async Task LeaveAsync()
    {
        _isLeaving = true;
        await _left.Task.WaitAsync(Patience, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_left.Task.IsCompleted)
            NotHandedOver(_vip);
    }

    internal void AddTo(ServerStatus status)
    {
        (status.Vip, status.VipHolder) = (_vip, _holder);
        status.Conflicts.AddRange(
            _problemsSince.Where(each => clock.GetElapsedTime(each.Value) > Patience).Select(each => each.Key)
        );
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using PeriodicTimer timer = new(Interval, clock);
        var isHeld = credentials.ReadSecret(ClusterCopy.VipHoldFile) is not null;
        do
        {
            // A server that joins has no state at first.
            var state = store.Current;
            if (isHeld && !state.IsCopy() && state.Records(Model.Meta.ClusterVersion.RecordPrefix).Any())
                isHeld = !TryRelease();
            var health = Health;
            var status = await report((int)health, stoppingToken);
            _holder = status?.Holder ?? "";
            _problemsSince = VipProblems
                .Of(store.Current, options.ServerName, _vip, store.Leader?.Raft.ToString(), status)
                .Where(_ => !state.IsCopy())
                .ToDictionary(
                    problem => problem,
                    problem => _problemsSince.GetValueOrDefault(problem, clock.GetTimestamp())
                );
            if (health == VipHealth.Leaving && status is not { MayStop: false })
                _left.TrySetResult();
        } while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    bool TryRelease()
    {
        try
        {
            credentials.ForgetSecret(ClusterCopy.VipHoldFile);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false; // retried; the edge process reports the file meanwhile
        }
    }

    [LoggerMessage(7902, LogLevel.Warning, "The handover of the virtual IP {Address} timed out; stopping anyway")]
    partial void NotHandedOver(string address);
}
