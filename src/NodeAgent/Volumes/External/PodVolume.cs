using Microsoft.Extensions.Logging;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.External;

/// <summary>An external volume as one pod wants it.</summary>
/// <param name="Names">What the pod calls it. It may name one claim twice.</param>
/// <param name="Volume">Null for an inline one, which has no claim either.</param>
sealed record PodVolume(
    Pod Pod,
    IReadOnlyList<string> Names,
    ExternalSource Source,
    bool IsReadOnly,
    PersistentVolumeClaim? Claim = null,
    PersistentVolume? Volume = null
)
{
    public string PodUid => $"{Pod.Metadata.Uid}";

    public string Name => Volume?.Name ?? Names[0];

    public bool IsBlock => Volume?.Spec.IsBlock() == true;

    public bool IsShared => Volume?.IsShared() == true;

    public IReadOnlyList<string> MountOptions =>
        Volume is null
            ? [.. VolumeOptions.Of(Pod, Name).Where(each => Source is NfsSource && VolumeOptions.IsForNfs(each))]
            : FieldView.Of(Volume.Spec, ExternalStorage.MountOptionsField).Texts;

    /// <summary>Those that are known so far. A claim that is not bound yet is reported by <see cref="VolumeStore"/>.</summary>
    /// <exception cref="MissingContentException">The claim of an ephemeral volume is not there yet.</exception>
    public static IReadOnlyList<PodVolume> Of(Pod pod, ContentStore contents) =>
        [
            .. from volume in pod.Spec.Volumes.Select(each => Of(pod, each, contents)).OfType<PodVolume>()
            group volume by (volume.Name, volume.Volume is null) into same
            select same.First() with
            {
                Names = [.. same.Select(each => each.Names[0])],
                IsReadOnly = same.All(each => each.IsReadOnly),
            },
        ];

    /// <summary>The key of its attachment to the pod's node; null if it needs none.</summary>
    public ResourceKey? AttachmentKey(ContentStore contents) =>
        Volume is not null && VolumeAttachment.AttacherOf(Volume, contents.Find) is { } attacher
            ? VolumeAttachment.KeyOf(Volume, attacher, $"{Pod.Spec.NodeName}")
            : null;

    public VolumeAttachment? Attachment(ContentStore contents) =>
        AttachmentKey(contents) is { } key && contents.Find(key) is { } stored ? new VolumeAttachment(stored) : null;

    /// <summary>
    /// Whether another node can take it over from one that is lost: that takes storage which is made for several
    /// nodes, or a driver that cuts the lost one off.
    /// </summary>
    public bool CanMove(ContentStore contents) =>
        Volume?.NodeName() is null
        && !IsBoundToOneHost()
        && (Source is NfsSource || (Source is CsiSource && (IsShared || AttachmentKey(contents) is not null)));

    public void GiveToFsGroup(string path, ILogger log)
    {
        if (Pod.Spec.SecurityContext is { FsGroup: { } group } context && !IsReadOnly && !IsBlock)
            Ownership.Give(
                path,
                checked((uint)group),
                context.FsGroupChangePolicy != FsGroupChangePolicy.OnRootMismatch,
                log
            );
    }

    // Drivers of a node's own disks name the node under a topology key of theirs.
    bool IsBoundToOneHost() =>
        Volume?.Spec.NodeAffinity?.Required?.NodeSelectorTerms is [_, ..] terms
        && terms.All(term =>
            term.MatchExpressions.Any(each =>
                each is { Operator: NodeSelectorOperator.In, Values: [var only] } && only == Pod.Spec.NodeName
            )
        );

    static PodVolume? Of(Pod pod, Volume volume, ContentStore contents)
    {
        if (ExternalSource.Of(volume, pod.Namespace) is { } inline)
            return new(pod, [volume.Name], inline, inline.ReadOnly);
        if (pod.ClaimOf(volume) is not { } wanted)
            return null;
        var claim =
            contents.Find(new(PersistentVolumeClaim.KindName, pod.Namespace, wanted.ClaimName))
            as PersistentVolumeClaim;
        if (volume.IsEphemeral() && (claim is null || !pod.Uses(claim)))
            throw new MissingContentException(
                claim is null
                    ? $"persistentvolumeclaim \"{wanted.ClaimName}\" is not bound yet"
                    : $"volume {volume.Name}: persistentvolumeclaim \"{claim.Name}\" was not created for this pod"
            );
        if (
            claim?.Spec.VolumeName is not { } name
            || contents.Find(new(PersistentVolume.KindName, "", name)) is not PersistentVolume bound
            || !bound.IsBoundTo(claim)
        )
            return null;
        var source = ExternalSource.Of(bound.Spec)
            ?? (
                bound.Spec.Local is { } local && DeviceNode.At(local.Path) is { IsBlock: true }
                    ? ExternalSource.LocalDevice(local)
                    : null
            );
        if (source is not null && bound.NodeName() is { } home && home != pod.Spec.NodeName)
            throw new MissingContentException($"persistentvolumeclaim \"{claim.Name}\" has its volume on node {home}");
        return source is null
            ? null
            : new(pod, [volume.Name], source, wanted.ReadOnly || source.ReadOnly, claim, bound);
    }
}
