using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;

namespace Orchestrator.Model.Storage;

/// <summary>
/// Storage that a node has to mount or open, unlike a directory that it has. These are views of fields that stay
/// undeclared, so objects keep the encoding, and templates the hash, that earlier releases gave them.
/// </summary>
public abstract record ExternalSource
{
    public const string CsiField = "csi",
        NfsField = "nfs",
        IscsiField = "iscsi";

    public bool ReadOnly { get; private init; }

    /// <summary>Empty for the default.</summary>
    public string FsType { get; private init; } = "";

    /// <summary>The Secrets that a node needs for it.</summary>
    public abstract IEnumerable<ResourceKey> Secrets();

    /// <summary>Null for a directory of a node, and for sources that are not supported.</summary>
    public static ExternalSource? Of(PersistentVolumeSpec spec) =>
        spec.Local is { } local && spec.IsBlock() ? LocalDevice(local) : In(spec, home: null);

    /// <summary>The source that a pod names inline. Its Secrets are those of the pod's namespace.</summary>
    public static ExternalSource? Of(Volume volume, string @namespace) => In(volume, @namespace);

    /// <summary>A local volume whose path is a block device.</summary>
    public static ExternalSource LocalDevice(LocalVolume local) =>
        new DeviceSource(local.Path) { FsType = FieldView.Of(local, LocalVolume.FsTypeField).Text };

    static ExternalSource? In(Extensible holder, string? home)
    {
        if (holder.OtherFields is null)
            return null;
        if (FieldView.Of(holder, CsiField) is { IsObject: true } csi)
            return Common(
                csi,
                new CsiSource(csi["driver"].Text, csi["volumeHandle"].Text, csi["volumeAttributes"].Map)
                {
                    StageSecret = SecretOf(csi["nodeStageSecretRef"]),
                    PublishSecret = SecretOf(csi["nodePublishSecretRef"]),
                    ExpandSecret = SecretOf(csi["nodeExpandSecretRef"]),
                }
            );
        if (FieldView.Of(holder, NfsField) is { IsObject: true } nfs)
            return Common(nfs, new NfsSource(nfs["server"].Text, nfs["path"].Text));
        if (FieldView.Of(holder, IscsiField) is { IsObject: true } iscsi)
            return Common(
                iscsi,
                new IscsiSource(iscsi["targetPortal"].Text, iscsi["iqn"].Text, iscsi["lun"].Number ?? 0)
                {
                    Interface = iscsi["iscsiInterface"].Text is { Length: > 0 } named ? named : "default",
                    ChapSecret = iscsi["chapAuthSession"].Flag == true ? SecretOf(iscsi["secretRef"]) : null,
                }
            );
        return null;

        static ExternalSource Common(FieldView json, ExternalSource source) =>
            source with
            {
                ReadOnly = json["readOnly"].Flag == true,
                FsType = json["fsType"].Text,
            };

        ResourceKey? SecretOf(FieldView reference) =>
            reference["name"].Text is { Length: > 0 } name
                ? new ResourceKey(Secret.KindName, home ?? reference["namespace"].Text, name)
                : null;
    }
}

/// <param name="Handle">The driver's id of the volume; empty for an inline one.</param>
public sealed record CsiSource(string Driver, string Handle, IReadOnlyDictionary<string, string> Attributes)
    : ExternalSource
{
    public ResourceKey? StageSecret { get; init; }

    public ResourceKey? PublishSecret { get; init; }

    public ResourceKey? ExpandSecret { get; init; }

    public override IEnumerable<ResourceKey> Secrets() =>
        new[] { StageSecret, PublishSecret, ExpandSecret }.OfType<ResourceKey>();
}

public sealed record NfsSource(string Server, string Path) : ExternalSource
{
    public override IEnumerable<ResourceKey> Secrets() => [];
}

/// <param name="Portal">A host, with a port unless that is 3260.</param>
public sealed record IscsiSource(string Portal, string Iqn, long Lun) : ExternalSource
{
    public string Interface { get; init; } = "default";

    public ResourceKey? ChapSecret { get; init; }

    public override IEnumerable<ResourceKey> Secrets() => ChapSecret is { } secret ? [secret] : [];
}

/// <summary>A block device of one node.</summary>
public sealed record DeviceSource(string Path) : ExternalSource
{
    public override IEnumerable<ResourceKey> Secrets() => [];
}
