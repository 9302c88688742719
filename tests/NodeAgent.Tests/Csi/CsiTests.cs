using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.NodeAgent.Tests.Volumes;
using Orchestrator.NodeAgent.Volumes.Csi.Protocol;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Csi;

/// <summary>An agent with real containers against a CSI driver in the test's process.</summary>
public sealed class CsiTests
{
    const string Stays = "exec sleep 1000";

    [Fact]
    public async Task A_volume_is_staged_once_it_is_attached_and_released_after_its_last_pod()
    {
        await using var node = await NodeWithDriver.StartAsync();
        var driver = await Eventually.GetAsync(() => node.Control.Storage?.Drivers.FirstOrDefault(), "the driver");
        Assert.Equal(
            (TestDriver.Name, "machine-1", 5, "r1"),
            (driver.Name, driver.NodeId, driver.MaxVolumes, driver.Topology["example.com/rack"])
        );
        Assert.True(node.Driver.Status?.PluginRegistered);
        node.PutDriver("'podInfoOnMount':true");
        var volume = node.PutClaim("'mountOptions':['noatime'],");
        node.PutAttachment(volume, "n2", VolumeAttachment.Wanted);
        var first = Claims.Mounting($"echo kept >/data/file; {Stays}");
        first = first with
        {
            Spec = first.Spec with
            {
                SecurityContext = new() { FsGroup = 2000, RunAsUser = 1000 },
            },
        };
        node.Control.Want(first);
        await node.WaitsForAsync(first, "volume data: pvc-1 is attached to node n2");
        Assert.Empty(node.Driver.Calls);

        node.PutAttachment(volume, "n1", VolumeAttachment.Wanted);
        await node.RunAsync(first);
        var file = Path.Combine(node.Driver.DataOf("disk-7"), "file");
        await Eventually.HoldsAsync(() => File.Exists(file), "a file of the pod's fsGroup");
        var stage = Assert.Single(node.Driver.Requests<NodeStageVolumeRequest>());
        Assert.Equal(
            ("3", "s3cret", "ssd"),
            (stage.PublishContext["lun"], stage.Secrets["key"], stage.VolumeContext["tier"])
        );
        Assert.Equal(
            ("ext4", "noatime"),
            (stage.VolumeCapability.Mount.FsType, stage.VolumeCapability.Mount.MountFlags.Single())
        );
        var publish = Assert.Single(node.Driver.Requests<NodePublishVolumeRequest>());
        Assert.Equal(
            $"{node.Kubelet}/pods/{first.Metadata.Uid}/volumes/kubernetes.io~csi/pvc-1/mount",
            publish.TargetPath
        );
        Assert.Equal(first.Name, publish.VolumeContext["csi.storage.k8s.io/pod.name"]);
        Assert.True(node.Control.StatusOf(first)?.MovableVolumes);

        var second = Claims.Mounting(Stays);
        await node.RunAsync(second);
        node.PutAttachment(volume, "n1", VolumeAttachment.Releasing, revision: 9);
        await node.DeleteAsync(first);
        await node.Control.NextBeatAsync();
        Assert.Empty(node.Control.Storage!.Released);
        Assert.DoesNotContain("unstage", node.Driver.Calls);

        await node.DeleteAsync(second);
        var released = await Eventually.GetAsync(() => node.Control.Storage?.Released.FirstOrDefault(), "the release");
        Assert.Equal(9, released.Revision);
        Assert.Equal(["unpublish", "unpublish", "unstage"], node.Driver.Calls.TakeLast(3));
        Assert.Equal("kept\n", await File.ReadAllTextAsync(file));
        Assert.Empty(Directory.GetFileSystemEntries($"{node.Kubelet}/pods"));

        // The attachment may be deleted at any moment now.
        var late = Claims.Mounting(Stays);
        node.Control.Want(late);
        await node.WaitsForAsync(late, "pvc-1 is not attached yet");
    }

    [Fact]
    public async Task Neither_a_restart_nor_a_failing_driver_touches_a_mounted_volume()
    {
        await using var node = await NodeWithDriver.StartAsync();
        node.PutDriver("'attachRequired':false");
        node.PutClaim();
        var pod = Claims.Mounting($"echo kept >/data/file; {Stays}");
        await node.RunAsync(pod);
        var file = Path.Combine(node.Driver.DataOf("disk-7"), "file");
        await Eventually.HoldsAsync(() => File.Exists(file), "the pod's file");
        Assert.False(node.Control.StatusOf(pod)?.MovableVolumes); // nothing could cut this node off
        var target = node.Driver.Requests<NodePublishVolumeRequest>()[0].TargetPath;

        await node.Agent.StopAsync();
        node.Control.AnswersBeats = false;
        node.Agent.Start();
        await node.Control.UntilAsync(
            pod,
            status => status.ContainerStatuses is [{ Ready: true, RestartCount: 0 }],
            "a report"
        );
        await node.Control.NextBeatAsync();
        Assert.Equal(["stage", "publish"], node.Driver.Calls);

        // It says that it has unmounted the volume, and has not.
        node.Driver.Failing = ["unmount"];
        node.Control.Delete(pod, graceSeconds: 0);
        await node.Control.UntilAsync(
            pod,
            status =>
                status
                    .Conditions.Find(PodConditions.Ready)
                    ?.Message?.Contains("still mounted", StringComparison.Ordinal) == true,
            "a status that says why it stays"
        );
        Assert.False(node.Control.IsGone(pod));

        await node.Agent.StopAsync();
        await CleanUp.RunAsync(node.Agent.Options, keepData: false, CancellationToken.None);
        Assert.False(MountTable.IsMountPoint(target));
        Assert.True(File.Exists(file));
    }

    [Fact]
    public async Task A_driver_that_hangs_holds_up_no_other_pod_and_an_inline_volume_needs_its_consent()
    {
        await using var node = await NodeWithDriver.StartAsync();
        TaskCompletionSource publishing = new(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Driver.Publishing = publishing.Task;
        var inline = NodeWithDriver.Parse<Volume>(
            "{'name':'data','csi':{'driver':'test.csi.example','readOnly':true}}"
        );
        var pods = Enumerable
            .Range(0, 5)
            .Select(_ => Claims.Mounting("touch /data/x"))
            .Select(pod =>
                pod with
                {
                    Spec = pod.Spec with { Volumes = [inline], RestartPolicy = RestartPolicy.Never },
                }
            )
            .ToList();
        pods.ForEach(node.Control.Want);
        await node.WaitsForAsync(pods[0], "needs a CSIDriver with Ephemeral");

        node.PutDriver("'volumeLifecycleModes':['Ephemeral']");
        await Eventually.HoldsAsync(() => node.Driver.Calls.Count >= pods.Count, "a call for each pod");
        Assert.Equal("other\n", await node.OutputAsync(RunningAgent.Shell("echo other")));

        publishing.SetResult();
        Assert.Contains("Read-only file system", await node.OutputAsync(pods[0]), StringComparison.Ordinal);
        await Eventually.HoldsAsync(
            () => node.Driver.Calls.Count(call => call == "unpublish") == pods.Count,
            "all unpublished"
        );
        Assert.DoesNotContain("stage", node.Driver.Calls);
        Assert.Equal(
            pods.Count,
            node.Driver.Requests<NodePublishVolumeRequest>().DistinctBy(each => each.VolumeId).Count()
        );
    }

    [Fact]
    public async Task A_filesystem_grows_while_its_pod_runs_and_a_lost_mount_is_restored_before_a_restart()
    {
        await using var node = await NodeWithDriver.StartAsync();
        node.PutDriver("'attachRequired':false");
        node.PutClaim();
        var pod = Claims.Mounting("echo run >>/data/runs; until rm /data/stop; do sleep 0.1; done 2>/dev/null");
        await node.RunAsync(pod);

        node.PutClaim(size: "2Mi", status: "'allocatedResourceStatuses':{'storage':'NodeResizePending'},");
        var grown = await Eventually.GetAsync(() => node.Control.Storage?.Expanded.FirstOrDefault(), "the expansion");
        Assert.Equal(("data", 2 << 20, ""), (grown.Name, grown.Bytes, grown.Error));
        Assert.Equal(
            2 << 20,
            Assert.Single(node.Driver.Requests<NodeExpandVolumeRequest>()).CapacityRange.RequiredBytes
        );

        var usage = await Eventually.GetAsync(() => node.Control.Metrics?.Volumes.FirstOrDefault(), "its usage");
        Assert.Equal(("pvc-1", 7, 9), (usage.Volume, usage.UsedBytes, usage.LimitBytes));

        var data = node.Driver.DataOf("disk-7");
        Mounts.Detach(node.Driver.Requests<NodePublishVolumeRequest>()[0].TargetPath);
        await File.WriteAllTextAsync(Path.Combine(data, "stop"), "");
        await Eventually.HoldsAsync(
            () => File.Exists(Path.Combine(data, "runs")) && File.ReadAllLines(Path.Combine(data, "runs")).Length == 2,
            "the second run on the same volume"
        );
    }

    [Fact]
    public async Task A_StatefulSet_pod_is_fenced_if_its_volume_can_move_and_the_volume_stays_mounted()
    {
        await using var node = await NodeWithDriver.StartAsync();
        node.Control.AddNode();
        node.PutAttachment(node.PutClaim(), "n1", VolumeAttachment.Wanted);
        var pod = Claims.Mounting("trap exit TERM; sleep 1000 & wait");
        var owner = NodeWithDriver.Parse<OwnerReference>(
            "{'apiVersion':'apps/v1','kind':'StatefulSet','name':'db','uid':'u','controller':true}"
        );
        pod = pod with { Metadata = pod.Metadata with { OwnerReferences = [owner] } };
        await node.RunAsync(pod);

        node.Control.AnswersBeats = false;
        await Eventually.HoldsAsync(
            () => !PodCgroups.Processes($"{node.Agent.Options.CgroupRoot}/{pod.Metadata.Uid}").Any(),
            "the fence to fall"
        );
        Assert.Equal(["stage", "publish"], node.Driver.Calls);
    }

    [Fact]
    public async Task A_block_device_is_handed_over_raw_or_formatted_once()
    {
        await using var node = await NodeWithDriver.StartAsync();
        await Given.RunAsync("truncate", "-s", "8M", node["disk"]);
        node.Driver.Device = await Given.RunAsync("losetup", "--find", "--show", node["disk"]);
        try
        {
            var local = $"'local':{{'path':'{node.Driver.Device}'}}";
            node.PutClaim(source: local);
            foreach (var expected in (string[])["x\n", "x\nx\n"])
            {
                var writer = Claims.Mounting("echo x >>/data/file; cat /data/file");
                Assert.Equal(expected, await node.OutputAsync(writer));
                await node.DeleteAsync(writer);
            }

            node.PutDriver("'attachRequired':false");
            foreach (var source in (string?[])[null, local])
            {
                node.PutClaim("'volumeMode':'Block',", source: source);
                var reader = Claims.Mounting("od -An -tx1 -j1080 -N2 /dev/xvda; : <>/dev/xvda && echo writable");
                var devices = NodeWithDriver.Parse<Container>(
                    "{'name':'','image':'','volumeDevices':[{'name':'data','devicePath':'/dev/xvda'}]}"
                );
                var container = reader.Spec.Containers[0] with { VolumeMounts = [], OtherFields = devices.OtherFields };
                reader = reader with { Spec = reader.Spec with { Containers = [container] } };
                Assert.Equal(" 53 ef\nwritable\n", await node.OutputAsync(reader)); // ext4's magic number
                await node.DeleteAsync(reader);
            }

            Assert.NotNull(Assert.Single(node.Driver.Requests<NodePublishVolumeRequest>()).VolumeCapability.Block);
        }
        finally
        {
            await Given.RunAsync("losetup", "--detach", node.Driver.Device);
        }
    }

    [Fact]
    public async Task An_nfs_server_that_is_no_host_never_reaches_the_mount_program()
    {
        await using var node = await NodeWithDriver.StartAsync();
        node.PutClaim(source: "'nfs':{'server':'-oremount','path':'/'}");
        var pod = Claims.Mounting(Stays);
        node.Control.Want(pod);
        await node.WaitsForAsync(pod, "\"-oremount\" is not a host name or address");
        await node.DeleteAsync(pod);
    }

    [Fact]
    public async Task A_driver_of_another_version_is_told_why_it_is_not_registered()
    {
        await using var node = await NodeWithDriver.StartAsync(version: "0.3.0");
        var status = await Eventually.GetAsync(() => node.Driver.Status, "the registration's status");
        Assert.Equal(
            (false, "CSI driver test.csi.example supports no version 1.x of the specification"),
            (status.PluginRegistered, status.Error)
        );
        node.PutClaim();
        var pod = Claims.Mounting(Stays);
        node.Control.Want(pod);
        await node.WaitsForAsync(pod, "CSI driver test.csi.example is not registered");
        await node.DeleteAsync(pod);
    }
}
