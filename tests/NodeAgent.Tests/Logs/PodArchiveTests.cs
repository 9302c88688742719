using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Logs;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Reconcile.Pods;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Logs;

/// <summary>What a node keeps of removed pods.</summary>
public sealed class PodArchiveTests : IDisposable
{
    readonly TemporaryDirectory _directory = new();
    readonly SetClock _clock = new();

    PodPlaces Places => new(_directory["data"], _directory["run"]);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task The_exit_code_and_logs_of_a_removed_pod_outlive_it_and_the_agent()
    {
        await using var agent = await RunningAgent.StartAsync();
        var pod = RunningAgent.Shell("echo FATAL missing column; exit 3");
        agent.Control.Want(pod);
        await agent.Control.UntilAsync(
            pod,
            s => s.ContainerStatuses is [{ State.Waiting.Reason: "CrashLoopBackOff" }],
            "two crashes"
        );
        agent.Control.Delete(pod, graceSeconds: 0);
        await Eventually.HoldsAsync(() => agent.Control.IsGone(pod), "its removal");
        await agent.StopAsync();
        agent.Start();

        foreach (var previous in new[] { false, true })
        {
            LogsRequest request = new()
            {
                Pod = pod.Name,
                RemovedUid = pod.Metadata.Uid,
                Container = "main",
                Previous = previous,
                Follow = true,
            };
            Assert.Equal(
                ("FATAL missing column\n", ""),
                await (await agent.Control.CallAsync(new Call { RemovedPodLogs = request })).ReadAllAsync()
            );
        }

        var call = await agent.Control.CallAsync(
            new Call { RemovedPodStatuses = new RemovedPodStatuses { Uids = { pod.Metadata.Uid, "unknown" } } }
        );
        Assert.Contains("\"exitCode\":3", (await call.ReadAllAsync()).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_last_whole_lines_are_kept_also_across_a_rotation()
    {
        var archive = Archive(new ArchiveLimits { LogBytes = 12 });
        WriteLog("a", "one\ntwo\nthree\n", ".1");
        Remove(archive, "a", exitCode: 1, log: "four\n");

        Assert.Equal("three\nfour\n", File.ReadAllText(archive.LogOf("a", "main", previous: false)!));
        Assert.Null(archive.LogOf("a", "main", previous: true));
        Assert.False(Directory.Exists(Places.LogsOf("a")));
    }

    [Theory]
    [InlineData(2, 1 << 20)]
    [InlineData(100, 25_000)]
    public void A_full_archive_drops_stopped_pods_before_failed_ones(int pods, long bytes)
    {
        var archive = Archive(new ArchiveLimits { Pods = pods, Bytes = bytes });
        var log = new string('x', 10_000) + "\n";
        Remove(archive, "crashed", exitCode: 3, log);
        Remove(archive, "stopped", exitCode: 143, log);
        Remove(archive, "done", exitCode: 0, log);

        Assert.Null(archive.Find("stopped"));
        Assert.Equal(new PodEnding("Error", 3, IsFailure: true), PodEnding.Of(archive.Find("crashed")!.Status));
        Assert.Equal(2, Directory.GetDirectories(_directory["archive"]).Length);
    }

    [Fact]
    public void Expired_and_damaged_entries_are_deleted()
    {
        Remove(Archive(new ArchiveLimits()), "old", exitCode: 3, "line\n");
        Directory.CreateDirectory(_directory["archive/torn"]);
        _clock.Now += TimeSpan.FromHours(25);

        var restarted = Archive(new ArchiveLimits());
        Assert.Null(restarted.Find("old"));
        Remove(restarted, "new", exitCode: 0, "line\n");
        Assert.Single(Directory.GetDirectories(_directory["archive"]));
    }

    PodArchive Archive(ArchiveLimits limits) => new(_directory["archive"], Places, limits, _clock, NullLogger.Instance);

    void WriteLog(string uid, string text, string suffix = "")
    {
        var path = Places.LogOf(uid, "main", 0);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path + suffix, text);
    }

    void Remove(PodArchive archive, string uid, int exitCode, string log)
    {
        WriteLog(uid, log);
        _clock.Now += TimeSpan.FromSeconds(1);
        ContainerStatus ended = new()
        {
            Name = "main",
            State = new ContainerState { Terminated = new TerminatedState { ExitCode = exitCode } },
        };
        PodFacts facts = new()
        {
            AcceptedAt = _clock.Now,
            Containers = new Dictionary<string, ContainerFacts> { ["main"] = new() { Instances = 1 } },
            Status = new PodStatus { ContainerStatuses = [ended] },
        };
        archive.MoveIn(RunningAgent.Shell("true"), uid, facts);
    }

    sealed class SetClock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch;

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
