using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.NodeAgent.Tests.Pods;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.NodeAgent.Volumes.Sized;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Volumes;

/// <summary>Nodes whose filesystems are not one writable disk with btrfs at hand.</summary>
public sealed class NodeFilesystemTests : IDisposable
{
    readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_volume_that_denies_fsGroup_is_used_with_a_warning()
    {
        Directory.CreateDirectory(_directory["volume/below"]);
        Syscalls.Mounts.Bind(_directory["volume"], _directory["volume"], readOnly: true);
        TestLog log = new();

        Ownership.Give(_directory["volume"], 2000, log: log);

        Assert.StartsWith($"Warning fsGroup 2000 was not applied to all of {_directory["volume"]}", log.Text);
    }

    [Fact]
    public async Task A_sized_volume_on_XFS_is_allocated_grows_and_is_mounted_again()
    {
        SizedImage image = new(_directory.Path);
        Assert.Contains(
            "300Mi",
            (await Assert.ThrowsAsync<IOException>(() => image.CreateAsync(256 << 20, asXfs: true))).Message
        );
        await image.CreateAsync(300 << 20, asXfs: true);
        await File.WriteAllTextAsync(image.Data, "kept");
        var before = new DriveInfo(image.MountPoint).TotalSize;
        image.Unmount();

        await image.GrowAsync(400 << 20);
        await image.GrowAsync(400 << 20);

        Assert.Equal(100 << 20, new DriveInfo(image.MountPoint).TotalSize - before);
        Assert.Equal("kept", await File.ReadAllTextAsync(image.Data));
        Assert.Matches(@"^40\d\s", await Given.RunAsync("du", "-m", _directory["image"]));
    }

    [Theory]
    [InlineData("images", PodPhase.Running)]
    [InlineData("volumes", PodPhase.Failed)]
    public async Task A_full_separate_disk_is_pressure_and_evicts_only_who_fills_it(string part, PodPhase writers)
    {
        await using var agent = await RunningAgent.StartAsync(options =>
        {
            VolumeStore.MountMemory(Directory.CreateDirectory($"{options.DataDirectory}/{part}").FullName, "size=32m");
            return options with { EvictionHard = $"nodefs.available<{(part == "images" ? 32 : 30)}Mi" };
        });
        const string Mount = """ "volumeMounts": [{"name": "v", "mountPath": "/v"}] """;
        var bystander = SpecPods.Of(
            "exec sleep 1000",
            Mount,
            """ "volumes": [{"name": "v", "emptyDir": {"medium": "Memory"}}] """
        );
        var writer = SpecPods.Of(
            "head -c 4000000 /dev/zero >/v/f; exec sleep 1000",
            Mount,
            """ "volumes": [{"name": "v", "emptyDir": {}}] """
        );
        await agent.ReadyAsync(bystander);
        agent.Control.Want(writer);

        await Eventually.HoldsAsync(
            () => agent.Control.Pressures.Contains(NodeConditions.DiskPressure),
            "pressure",
            () => agent.Log
        );

        await agent.Control.UntilAsync(writer, status => status.Phase == writers, $"{writers}");
        var mount = await agent.ExecAsync(bystander, "grep ' /v tmpfs' /proc/mounts");
        Assert.EndsWith("\n0", mount);
        Assert.Equal(Environment.OSVersion.Version >= new Version(6, 4), mount.Contains("noswap"));
    }
}
