using System.Net;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.NodeAgent.Tests.Networking;
using Orchestrator.NodeAgent.Uplink;
using Orchestrator.NodeAgent.Volumes.External;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Supervision;

/// <summary>Loops that sleep without work wake when they get some.</summary>
public sealed class WakeUpTests : IDisposable
{
    readonly TemporaryDirectory _directory = new();
    readonly FakeTimeProvider _time = new();
    readonly TestLog _log = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_change_during_the_check_is_not_missed()
    {
        ChangeSignal signal = new();
        var checks = 0;
        var waiting = signal.UntilAsync(
            () =>
            {
                signal.Notify();
                return ++checks == 3;
            },
            default
        );
        Assert.True(waiting.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task An_address_to_release_wakes_its_loop_also_after_a_restart()
    {
        AddressPool pool = new(_directory["pool"]);
        pool.Take(AddressRange.Parse("10.1.0.0/28"), "pod");
        var waiting = pool.AnyRestingAsync(default);
        Assert.False(waiting.IsCompleted);
        pool.Rest("pod");
        await Eventually.HoldsAsync(() => waiting.IsCompletedSuccessfully, "the wake-up");
        Assert.True(new AddressPool(_directory["pool"]).AnyRestingAsync(default).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_mount_wakes_its_loop_also_after_a_restart()
    {
        MountRecords records = new(_directory["data"]);
        var waiting = records.AnyAsync(default);
        Assert.False(waiting.IsCompleted);
        records.Save(
            new("pod", ["data"], MountKind.Nfs)
            {
                Shared = "",
                Target = "",
                Driver = "",
                Handle = "",
            }
        );
        await Eventually.HoldsAsync(() => waiting.IsCompletedSuccessfully, "the wake-up");
        Assert.True(new MountRecords(_directory["data"]).AnyAsync(default).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_service_is_saved_and_its_address_is_announced_while_the_lease_runs()
    {
        using Host node = new(_directory, "node"),
            other = new(_directory, "other");
        await Host.JoinAsync(node, "192.0.2.1/24", other, "192.0.2.9/24");
        var home = node.Namespace;
        PodJournal journal = new(_directory["pods"]);
        using PolicyFilter policies = new(home, _time, _log);
        using ServiceFollower services = new(
            "n1",
            new(home, "n1", () => null, () => null, new(home, _time, _log), _log),
            policies,
            new(_directory["pods"], () => null, _log),
            journal,
            _time,
            _log
        );
        FakeTimeProvider leaseTime = new();
        NodeLease lease = new(leaseTime);
        Announcer announcer = new(
            home,
            IPAddress.Parse("192.0.2.1"),
            "n1",
            () => services.InForce,
            services.Changes,
            lease,
            _time,
            _log
        );
        using CancellationTokenSource ending = new();
        var running = Task.WhenAll(announcer.RunAsync(ending.Token), services.KeepAsync(ending.Token));
        await AnnouncedAsync(false);

        journal.SaveServices([
            ServiceMapsTests.Web() with
            {
                Status = new()
                {
                    AnnouncedBy = "n1",
                    LoadBalancer = new() { Ingress = [new() { Ip = "192.0.2.100" }] },
                },
            },
        ]);
        var file = Path.Combine(_directory["pods"], "services");
        File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch);
        await services.RestoreAsync(default);
        await Eventually.HoldsAsync(
            () => File.GetLastWriteTimeUtc(file) > DateTime.UnixEpoch,
            "the services to be saved"
        );
        await AnnouncedAsync(false);

        for (var beat = 1; beat <= 2; beat++)
        {
            lease.Sending(beat);
            lease.Renewed(beat, TimeSpan.FromHours(1), TimeSpan.Zero);
            await AnnouncedAsync(true);
            leaseTime.Advance(TimeSpan.FromHours(1));
            await AnnouncedAsync(false);
        }

        await ending.CancelAsync();
        await running;

        Task AnnouncedAsync(bool expected) =>
            Eventually.HoldsAsync(
                async () =>
                {
                    _time.Advance(TimeSpan.FromSeconds(2));
                    return (await node.RunAsync("ip", "addr")).Contains("192.0.2.100", StringComparison.Ordinal)
                        == expected;
                },
                $"announced: {expected}"
            );
    }
}
