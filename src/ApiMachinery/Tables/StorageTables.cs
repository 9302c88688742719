using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Configuration;
using static Orchestrator.ApiMachinery.Tables.Columns;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>Upstream's tables of volumes, configuration and devices.</summary>
static class StorageTables
{
    static readonly (string Name, string Short)[] AccessModes =
    [
        ("ReadWriteOnce", "RWO"),
        ("ReadOnlyMany", "ROX"),
        ("ReadWriteMany", "RWX"),
        ("ReadWriteOncePod", "RWOP"),
    ];

    static readonly BuiltInColumn Phase = new("Status", row =>
        row.Has("metadata.deletionTimestamp") ? "Terminating" : row["status.phase"]
    );
    static readonly BuiltInColumn Mode = Text("VolumeMode", "spec.volumeMode", Unset) with { IsWide = true };

    static readonly BuiltInColumn[] Classes =
    [
        new("StorageClass", row =>
            Annotation(row, "volume.beta.kubernetes.io/storage-class") ?? row["spec.storageClassName"]
        ),
        Text("VolumeAttributesClass", "spec.volumeAttributesClassName", Unset),
    ];

    public static BuiltInColumn[]? Of(string kind) =>
        kind switch
        {
            "ConfigMap" =>
            [
                Name,
                FromRecord<ConfigMap>("Data", (map, _) => map.Data.Count + map.BinaryData.Count),
                Age,
            ],
            "Secret" =>
            [
                Name,
                FromRecord<Secret>("Type", (secret, _) => secret.Type),
                FromRecord<Secret>("Data", (secret, _) => secret.Data.Count),
                Age,
            ],
            "PersistentVolumeClaim" => Claim(),
            "PersistentVolume" => Volume(),
            "StorageClass" =>
            [
                Name with
                {
                    Cell = row => ClassName(row),
                    ReadsJson = true,
                },
                Text("Provisioner", "provisioner"),
                Text("ReclaimPolicy", "reclaimPolicy"),
                Text("VolumeBindingMode", "volumeBindingMode"),
                Flag("AllowVolumeExpansion", "allowVolumeExpansion", "string"),
                Age,
            ],
            "CSIDriver" => Driver(),
            "CSINode" => [Name, Count("Drivers", "spec.drivers"), Age],
            "VolumeAttachment" =>
            [
                Name,
                Text("Attacher", "spec.attacher") with
                {
                    Format = "name",
                },
                Text("PV", "spec.source.persistentVolumeName"),
                Text("Node", "spec.nodeName"),
                Flag("Attached", "status.attached"),
                Age,
            ],
            "VolumeAttributesClass" => [Name, Text("DriverName", "driverName"), Age],
            "DeviceClass" or "ResourceClaimTemplate" => [Name, Age],
            "ResourceClaim" => [Name, new("State", row => DeviceStates(row).Joined().Or("pending")), Age],
            "ResourceSlice" =>
            [
                Name,
                Text("Node", "spec.nodeName"),
                Text("Driver", "spec.driver"),
                Text("Pool", "spec.pool.name"),
                Age,
            ],
            _ => null,
        };

    static BuiltInColumn[] Claim() =>
        [
            Name,
            Phase,
            Text("Volume", "spec.volumeName"),
            new("Capacity", row => row.Has("spec.volumeName") ? row["status.capacity.storage"].Or("0") : ""),
            new("Access Modes", row =>
                row.Has("spec.volumeName")
                    ? Modes(row.At(row.Has("status.accessModes") || row["status.phase"] != "Bound" ? "status" : "spec"))
                    : ""
            ),
            .. Classes,
            Age,
            Mode,
        ];

    static BuiltInColumn[] Volume() =>
        [
            Name,
            Text("Capacity", "spec.capacity.storage", "0"),
            new("Access Modes", row => Modes(row.At("spec"))),
            Text("Reclaim Policy", "spec.persistentVolumeReclaimPolicy"),
            Phase,
            new("Claim", row =>
                row.Has("spec.claimRef") ? $"{row["spec.claimRef.namespace"]}/{row["spec.claimRef.name"]}" : ""
            ),
            .. Classes,
            Text("Reason", "status.reason"),
            Age,
            Mode,
        ];

    static BuiltInColumn[] Driver() =>
        [
            Name,
            Flag("AttachRequired", "spec.attachRequired"),
            Flag("PodInfoOnMount", "spec.podInfoOnMount"),
            Flag("StorageCapacity", "spec.storageCapacity"),
            new("TokenRequests", row =>
                row.Has("spec.tokenRequests") ? string.Join(',', row.Each("spec.tokenRequests", "audience")) : Unset
            ),
            Flag("RequiresRepublish", "spec.requiresRepublish"),
            new("Modes", row => row.Strings("spec.volumeLifecycleModes").Joined().Or(None)),
            Age,
        ];

    static string? Annotation(TableSource row, string key) => row.At("metadata.annotations").Json.Child(key).AsString();

    static string ClassName(TableSource row) =>
        Annotation(row, "storageclass.kubernetes.io/is-default-class") == "true"
        || Annotation(row, "storageclass.beta.kubernetes.io/is-default-class") == "true"
            ? $"{row["metadata.name"]} (default)"
            : row["metadata.name"];

    static string Modes(TableSource part) =>
        AccessModes.Where(each => part.Strings("accessModes").Contains(each.Name)).Select(each => each.Short).Joined();

    static string[] DeviceStates(TableSource claim) =>
        [
            claim.Has("metadata.deletionTimestamp") ? "deleted" : "",
            claim.Has("status.allocation") ? "allocated" : "",
            claim.Has("status.reservedFor") ? "reserved" : "",
        ];
}
