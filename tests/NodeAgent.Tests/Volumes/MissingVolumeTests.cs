using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Volumes;

/// <summary>A volume that has been in use never comes back empty.</summary>
public sealed class MissingVolumeTests : IDisposable
{
    readonly TemporaryDirectory _directory = new();
    readonly Pod _pod = Claims.Mounting("true");

    string Disk => _directory["disk"];

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_pod_waits_for_a_directory_that_was_moved_away_and_starts_with_its_files_when_it_is_back()
    {
        await using var agent = await RunningAgent.StartAsync();
        var path = Path.Combine(agent.Options.ClaimDirectory, "pvc-1");
        Claims.Tell(agent, VolumeUsage.Unused); // the leader never learns of the use
        var first = Claims.Mounting("echo precious >/data/file; exec sleep 1000");
        agent.Control.Want(first);
        await Eventually.HoldsAsync(
            () => new FileInfo(Path.Combine(path, "file")) is { Exists: true, Length: > 0 },
            "the file"
        );
        agent.Control.Delete(first, graceSeconds: 0);
        await Eventually.HoldsAsync(() => agent.Control.IsGone(first), "the first pod's removal");
        Directory.Move(path, path + ".away");

        var next = Claims.Mounting("cat /data/file; exec sleep 1000");
        agent.Control.Want(next);
        var waiting = await agent.Control.UntilAsync(
            next,
            s => s.ContainerStatuses is [{ State.Waiting.Message: not null }],
            "a reason"
        );
        Assert.Contains(
            $"its directory {path} is missing",
            waiting.ContainerStatuses[0].State.Waiting!.Message,
            StringComparison.Ordinal
        );
        Assert.False(Directory.Exists(path));

        Directory.Move(path + ".away", path);
        await agent.Control.UntilAsync(next, s => s.Phase == PodPhase.Running, "its start");
        await agent.UntilLogAsync(next, text => text == "precious\n", "the file's content");
    }

    [Theory]
    [InlineData(VolumeUsage.Used)]
    [InlineData(null)] // bound by an earlier release
    public async Task On_a_restored_node_a_missing_volume_blocks_until_the_operator_runs_the_named_command(
        VolumeUsage? usage
    )
    {
        var guard = Guard(usage);
        var problem = Problem(guard);

        await Given.RunAsync("sh", "-c", problem[problem.IndexOf("mkdir", StringComparison.Ordinal)..]);
        guard.Check(_pod, wasSetUp: false);
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory["claims/pvc-1"]));

        Directory.Delete(_directory["claims/pvc-1"]);
        Assert.Contains("is missing", Problem(guard), StringComparison.Ordinal);
    }

    [Fact]
    public void A_local_disk_that_is_not_mounted_blocks_whatever_lies_beneath_it()
    {
        MountDisk();
        var guard = Guard(VolumeUsage.Unused, Disk);
        guard.Check(_pod, wasSetUp: false);
        guard.Record(_pod);
        guard.Check(_pod, wasSetUp: true); // it is rightly empty

        Mounts.Detach(Disk);
        File.WriteAllText(Path.Combine(Disk, "stray"), "");
        Assert.Contains($"its disk is not mounted at {Disk}", Problem(guard), StringComparison.Ordinal);

        MountDisk(); // a new one
        Directory.CreateDirectory(Path.Combine(Disk, "lost+found"));
        Assert.Contains($"{Disk} is empty", Problem(guard), StringComparison.Ordinal);
        File.WriteAllText(Path.Combine(Disk, "restored"), "");
        guard.Check(_pod, wasSetUp: false);
    }

    [Theory]
    [InlineData('a')]
    [InlineData('i')]
    public async Task A_new_local_volume_that_takes_no_mark_starts_but_another_directory_in_its_place_does_not(
        char flag
    )
    {
        Directory.CreateDirectory(Disk);
        var guard = Guard(VolumeUsage.Unused, Disk);
        await Given.RunAsync("chattr", $"+{flag}", Disk);
        try
        {
            guard.Check(_pod, wasSetUp: false);
            guard.Record(_pod);
            guard.Check(_pod, wasSetUp: true);
        }
        finally
        {
            await Given.RunAsync("chattr", $"-{flag}", Disk);
        }

        Directory.Move(Disk, Disk + ".away");
        Directory.CreateDirectory(Disk);
        Assert.Contains($"{Disk} is empty", Problem(guard), StringComparison.Ordinal);
    }

    [Fact]
    public void A_local_volume_of_an_earlier_release_blocks_only_as_a_bare_mount_point()
    {
        Directory.CreateDirectory(Disk);
        var guard = Guard(null, Disk);
        Assert.Contains($"{Disk} is empty", Problem(guard), StringComparison.Ordinal);

        MountDisk();
        guard.Check(_pod, wasSetUp: false);
    }

    [Fact]
    public void Empty_volumes_of_an_earlier_release_do_not_block_after_the_upgrade()
    {
        Directory.CreateDirectory(_directory["claims/pvc-1"]);
        Assert.Null(Record.Exception(() => Guard(null).Check(_pod, wasSetUp: true)));

        Directory.CreateDirectory(Disk);
        var guard = Guard(VolumeUsage.Used, Disk);
        guard.Adopt(_pod); // it ran during the upgrade
        Assert.Null(Record.Exception(() => guard.Check(_pod, wasSetUp: true)));
    }

    [Theory]
    [InlineData("n1", AccessMode.ReadWriteOnce, true)]
    [InlineData(null, AccessMode.ReadWriteMany, true)]
    [InlineData("n2", AccessMode.ReadWriteOnce, false)]
    public void A_hostPath_volume_is_created_by_its_type_on_the_nodes_of_its_claim(
        string? node,
        AccessMode mode,
        bool isMounted
    )
    {
        var objects = Claims.Objects(VolumeUsage.Used, Disk);
        var (volume, claim) = ((PersistentVolume)objects[0], (PersistentVolumeClaim)objects[1]);
        ContentStore contents = new(new PodJournal(_directory["pods"]));
        contents.Set([
            volume with
            {
                Spec = volume.Spec with
                {
                    Local = null,
                    HostPath = new() { Path = Disk },
                },
            },
            (claim with { Spec = claim.Spec with { AccessModes = [mode] } }).On(volume.Name, node),
        ]);
        VolumeStore volumes = new(_directory["volumes"], _directory["claims"]);

        var pod = _pod with { Spec = _pod.Spec with { NodeName = "n1" } };

        var failure = Record.Exception(() =>
        {
            new VolumeGuard(_directory["used"], volumes, contents, NullLogger.Instance).Check(pod, wasSetUp: false);
            volumes.Make(new PodContent(pod, [], "192.0.2.1", contents, new Dictionary<string, Quantity>()), "uid");
        });

        Assert.Equal((isMounted, isMounted), (failure is null, Directory.Exists(Disk)));
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory["claims"]));
    }

    void MountDisk() => VolumeStore.MountMemory(Directory.CreateDirectory(Disk).FullName, "size=1m");

    string Problem(VolumeGuard guard) =>
        Assert.Throws<MissingContentException>(() => guard.Check(_pod, wasSetUp: false)).Message;

    VolumeGuard Guard(VolumeUsage? usage, string? local = null)
    {
        ContentStore contents = new(new PodJournal(_directory["pods"]));
        contents.Set(Claims.Objects(usage, local));
        VolumeStore volumes = new(_directory["volumes"], _directory["claims"]);
        return new VolumeGuard(_directory["used"], volumes, contents, NullLogger.Instance);
    }
}
