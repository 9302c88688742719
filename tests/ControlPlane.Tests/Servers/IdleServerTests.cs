using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.ControlPlane.Nodes.Silo;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Servers;

/// <summary>What sleeps on an idle server wakes when it is needed.</summary>
public sealed class IdleServerTests : IDisposable
{
    static readonly ControlPlaneOptions Options = new("s1", new Uri("https://127.0.0.1:2"))
    {
        NodeLease = TimeSpan.FromHours(1),
    };
    static readonly ServerInfo Second = new("s2", "127.0.0.2:1", "https://127.0.0.2:2", "");

    readonly TempDirectory _temp = new();
    readonly CredentialFiles _files;

    public IdleServerTests()
    {
        _files = new(_temp["pki"]);
        ClusterAuthority.Found(_files, "s1", TimeSpan.FromDays(1), DateTimeOffset.UtcNow);
    }

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task A_silo_starts_when_a_second_server_is_added()
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        var logs = NullLoggerFactory.Instance;
        using SiloHost silo = new(new(Ports.Free(1)[0]), new(_files, logs), store, Options, TimeProvider.System, logs);
        await silo.StartAsync(default);
        await WriteAsync(
            store,
            new Create(new ServerInfo("s1", "127.0.0.1:1", $"{Options.ApiAddress}", "").ToRecord())
        );
        Assert.Null(silo.Grains);

        await WriteAsync(store, new Create(Second.ToRecord()));

        var grain = (await Eventually.GetAsync(() => silo.Grains, "the silo"))("n1");
        Assert.True(await grain.Beat(7, "here"));
        Assert.False(await grain.Beat(6, "there"));
        Assert.Equal("here", (await grain.Observe()).Holder);
        await silo.StopAsync(default);
    }

    [Fact]
    public async Task Leases_expire_and_nodes_get_time_to_reconnect_after_a_start()
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        foreach (var name in (string[])["heard", "silent"])
            await WriteAsync(
                store,
                new OpenSession(
                    new Node
                    {
                        Metadata = new() { Name = name, Uid = name },
                    }
                )
            );
        FakeTimeProvider clock = new();
        var length = ClusterTiming.Default.NodeLease;
        var step = TimeSpan.FromMilliseconds(50);
        using WakingTime time = new(clock);
        NodeLeases leases = new(store, Options with { NodeLease = length }, time);
        leases.Opened();
        leases.Renew(new("heard", store.Current.Revision));
        Run(length);
        Assert.False(leases.Observe("heard")?.Expired);
        Run(step);
        Assert.True(leases.Observe("heard")?.Expired);
        Assert.Null(leases.Observe("silent"));

        Run(ClusterTiming.StartGrace);
        Assert.False(leases.Observe("silent")?.Expired);
        clock.Advance(TimeSpan.FromMinutes(5)); // a stall of the server
        Assert.False(leases.Observe("silent")?.Expired);
        Run(length);
        Assert.True(leases.Observe("silent")?.Expired);

        void Run(TimeSpan left)
        {
            for (; left > TimeSpan.Zero; left -= step)
                clock.Advance(step);
        }
    }

    [Fact]
    public async Task The_admin_file_follows_the_store_and_is_restored_by_a_resync()
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        ManualResync clock = new();
        var path = _temp["admin.json"];
        var options = Options with { AdminFile = path };
        using ClusterAuthority authority = new(store, _files, options, clock, NullLogger<ClusterAuthority>.Instance);
        using AdminFile file = new(store, authority, options, clock, NullLogger<AdminFile>.Instance);
        await file.StartAsync(default);
        await authority.StartAsync(default);
        await clock.AsleepAsync();

        await WriteAsync(store, new Create(Second.ToRecord()));
        await Eventually.HoldsAsync(
            () => File.Exists(path) && File.ReadAllText(path).Contains("127.0.0.2:2", StringComparison.Ordinal),
            "the new server"
        );

        File.Delete(path);
        await Eventually.HoldsAsync(
            () =>
            {
                clock.Resyncs.Advance(TimeSpan.FromMinutes(1));
                return File.Exists(path);
            },
            "a new file"
        );
        await file.StopAsync(default);
        await authority.StopAsync(default);
    }

    [Fact]
    public async Task The_certificate_is_checked_again_when_a_service_changes()
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        ServerCertificate certificate = new(
            _files,
            SubjectAltNames.ForServer("s1", IPAddress.Loopback, []),
            NullLogger<ServerCertificate>.Instance
        )
        {
            Store = store,
        };
        FakeTimeProvider clock = new();
        Assert.True(certificate.WaitForChangeAsync(clock, default).IsCompleted); // it lacks its SANs
        certificate.Update();
        var changed = certificate.WaitForChangeAsync(clock, default);
        Assert.False(changed.IsCompleted);

        await WriteAsync(
            store,
            new Create(
                new Namespace
                {
                    Metadata = new() { Name = "default", Uid = "n" },
                }
            )
        );
        await WriteAsync(
            store,
            new Create(
                new Service
                {
                    Metadata = new()
                    {
                        Name = "kubernetes",
                        Namespace = "default",
                        Uid = "s",
                    },
                    Spec = new(),
                }
            )
        );

        await Eventually.HoldsAsync(() => changed.IsCompletedSuccessfully, "the wake-up");
    }

    static async Task WriteAsync(ClusterStore store, Operation operation) =>
        Assert.IsType<Applied>(
            await store.WriteAsync(
                new Command($"{Guid.NewGuid()}", DateTimeOffset.UtcNow, "test") { Operations = [operation] }
            )
        );

    /// <summary>Holds long timers back, so that no resync hides a missed wake-up.</summary>
    sealed class ManualResync : TimeProvider
    {
        volatile bool _isAsleep;

        public FakeTimeProvider Resyncs { get; } = new();

        public Task AsleepAsync() => Eventually.HoldsAsync(() => _isAsleep, "the loop to sleep");

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime < TimeSpan.FromSeconds(10))
                return base.CreateTimer(callback, state, dueTime / 10, period);
            _isAsleep = true;
            return Resyncs.CreateTimer(callback, state, dueTime, period);
        }
    }
}
