using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>A column as text, with its heading in capitals.</summary>
public sealed record Column(string Name, Func<Resource, DateTimeOffset, string> Cell, bool Wide = false);

/// <summary>The columns of each kind, which <c>orch</c> and kubectl share: its CRD's, upstream's, or ours.</summary>
public static class Table
{
    public static IReadOnlyList<Column> Of(ResourceDefinition kind) =>
        kind.Custom is { } version ? [.. PrinterColumn.Of(version).Select(AsText)]
        : kind.IsBuiltIn ? AsText(kind, [.. BuiltInColumn.Of(kind.Kind)])
        : Own(kind);

    static IReadOnlyList<Column> Own(ResourceDefinition kind)
    {
        var shared = AsText(kind, Columns.Name, Columns.Age);
        return
        [
            shared[0],
            .. Between(kind.StorageName),
            shared[1],
            .. IsOperation(kind.StorageName) ? [VolumeOperationColumns.Message] : (Column[])[],
        ];
    }

    static bool IsOperation(string kind) =>
        kind is VolumeMove.KindName or VolumeBackup.KindName or VolumeRestore.KindName;

    /// <summary>Those between name and age.</summary>
    static IReadOnlyList<Column> Between(string kind) =>
        kind switch
        {
            VolumeMove.KindName => VolumeOperationColumns.Move,
            VolumeBackup.KindName => VolumeOperationColumns.Backup,
            VolumeRestore.KindName => VolumeOperationColumns.Restore,
            VolumeBackupSchedule.KindName => VolumeOperationColumns.Schedule,
            BackupLocation.KindName => VolumeOperationColumns.Location,
            Gateway.KindName => [GatewayColumns.Class, GatewayColumns.Address, GatewayColumns.Programmed],
            HttpRoute.KindName => [GatewayColumns.Hostnames],
            IpAddressPool.KindName =>
            [
                new("AUTO ASSIGN", (pool, _) => ((IpAddressPool)pool).Spec.AutoAssign ? "true" : "false"),
                new("ADDRESSES", (pool, _) => string.Join(',', ((IpAddressPool)pool).Spec.Addresses)),
            ],
            _ => AddOnColumns.Of(kind) ?? [],
        };

    static Column AsText(PrinterColumn column) =>
        new(
            column.Name.ToUpperInvariant(),
            (resource, now) => $"{column.Cell(SourceForm.JsonOf(resource), now)}",
            column.Priority > 0
        );

    static List<Column> AsText(ResourceDefinition kind, params BuiltInColumn[] columns)
    {
        Tuple<Resource, JsonObject>? last = null; // a row's cells are read one after the other
        return
        [
            .. columns.Select(column => new Column(
                column.Name.ToUpperInvariant(),
                (resource, now) => $"{column.Cell(new(resource, column.ReadsJson ? JsonOf(resource) : null, now))}",
                column.IsWide
            )),
        ];

        JsonObject JsonOf(Resource resource)
        {
            if (last is { } known && ReferenceEquals(known.Item1, resource))
                return known.Item2;
            var json = StoredJson.Of(resource);
            UpstreamDefaults.Apply(json, kind.Schema);
            last = new(resource, json);
            return json;
        }
    }
}
