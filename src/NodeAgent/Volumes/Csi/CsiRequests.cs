using System.Globalization;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Volumes.Csi.Protocol;
using Orchestrator.NodeAgent.Volumes.External;
using Mode = Orchestrator.NodeAgent.Volumes.Csi.Protocol.VolumeCapability.Types.AccessMode.Types.Mode;

namespace Orchestrator.NodeAgent.Volumes.Csi;

/// <summary>Makes the requests for one volume of a pod, with the values that the kubelet would send.</summary>
sealed class CsiRequests(PodVolume volume, CsiPlugin plugin, ContentStore contents)
{
    readonly CsiSource _source = (CsiSource)volume.Source;
    readonly CsiDriver _driver = new(contents.Find(CsiDriver.KeyOf(plugin.Name)));

    /// <summary>Whether the agent has to give the files to the pod's fsGroup.</summary>
    public bool NeedsOwnership =>
        !plugin.TakesMountGroup
        && _driver.FsGroupPolicy switch
        {
            "None" => false,
            "File" => true,
            _ => _source.FsType != "" && !volume.IsShared,
        };

    public NodeStageVolumeRequest Stage(MountRecord record) =>
        new()
        {
            VolumeId = record.Handle,
            StagingTargetPath = record.Staging,
            VolumeCapability = Capability(),
            PublishContext = { PublishContext() },
            VolumeContext = { _source.Attributes.ToDictionary() },
            Secrets = { contents.SecretOf(_source.StageSecret) },
        };

    public NodePublishVolumeRequest Publish(MountRecord record) =>
        new()
        {
            VolumeId = record.Handle,
            StagingTargetPath = record.Staging ?? "",
            TargetPath = record.Target,
            Readonly = volume.IsReadOnly,
            VolumeCapability = Capability(),
            PublishContext = { PublishContext() },
            VolumeContext = { PodContext() },
            Secrets = { contents.SecretOf(_source.PublishSecret) },
        };

    public NodeExpandVolumeRequest Expand(MountRecord record, long bytes) =>
        new()
        {
            VolumeId = record.Handle,
            VolumePath = record.Target,
            StagingTargetPath = record.Staging ?? "",
            CapacityRange = new() { RequiredBytes = bytes },
            VolumeCapability = Capability(),
            Secrets = { contents.SecretOf(_source.ExpandSecret) },
        };

    Dictionary<string, string> PublishContext() => volume.Attachment(contents)?.PublishContext.ToDictionary() ?? [];

    Dictionary<string, string> PodContext()
    {
        const string Prefix = "csi.storage.k8s.io/";
        var (context, pod) = (_source.Attributes.ToDictionary(), volume.Pod);
        if (_driver.PodInfoOnMount)
        {
            context[Prefix + "pod.name"] = pod.Name;
            context[Prefix + "pod.namespace"] = pod.Namespace;
            context[Prefix + "pod.uid"] = volume.PodUid;
            context[Prefix + "serviceAccount.name"] = pod.Spec.ServiceAccountName();
            context[Prefix + "ephemeral"] = volume.Volume is null ? "true" : "false";
        }

        if (_driver.TokenRequests.Any())
        {
            var key = CsiDriver.TokensKey(pod, plugin.Name);
            context[CsiDriver.TokensAttribute] = contents.Find(key) is null
                ? throw new IOException($"waits for a token of service account {pod.Spec.ServiceAccountName()}")
                : contents.SecretOf(key)[CsiDriver.TokensAttribute];
        }

        return context;
    }

    VolumeCapability Capability()
    {
        VolumeCapability capability = new() { AccessMode = new() { Mode = AccessMode() } };
        if (volume.IsBlock)
            capability.Block = new();
        else
            capability.Mount = new()
            {
                FsType = _source.FsType,
                MountFlags = { volume.MountOptions },
                VolumeMountGroup =
                    plugin.TakesMountGroup && volume.Pod.Spec.SecurityContext?.FsGroup is { } group
                        ? group.ToString(CultureInfo.InvariantCulture)
                        : "",
            };
        return capability;
    }

    Mode AccessMode() =>
        (volume.Volume?.Spec.AccessModes is [var first, ..] ? first : Model.Storage.AccessMode.ReadWriteOnce) switch
        {
            Model.Storage.AccessMode.ReadWriteMany => Mode.MultiNodeMultiWriter,
            Model.Storage.AccessMode.ReadOnlyMany => Mode.MultiNodeReaderOnly,
            _ when !plugin.KnowsSingleWriters => Mode.SingleNodeWriter,
            Model.Storage.AccessMode.ReadWriteOncePod => Mode.SingleNodeSingleWriter,
            _ => Mode.SingleNodeMultiWriter,
        };
}
