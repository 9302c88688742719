using System.IO.Compression;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Cli.Commands.Applications.Deploy;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.ControlPlane.Telemetry;
using Orchestrator.Model.Configuration;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Logs.History;
using Orchestrator.NodeAgent.Session;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.Reconcile;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Orchestrator.Testing.Clusters;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.Compatibility.Formats;

/// <summary>What a release stored of a deployed application with a preview, and of its cluster's past.</summary>
public sealed class ApplicationFormatTests
{
    [Theory]
    [MemberData(nameof(Release.NamesWithApplications), MemberType = typeof(Release))]
    public async Task The_settings_and_the_previous_release_of_a_deploy_and_its_preview_are_read(string name)
    {
        using var recorded = await OpenAsync(name);
        var maps = recorded
            .State.All<ConfigMap>(ConfigMap.KindName)
            .Where(each => each.Name == Compose.Conversion.ComposeNames.DeployStateOf("shop"))
            .ToList();

        Assert.Equal(["shop", "shop--pr-1"], maps.Select(each => each.Namespace));
        var written = maps.ConvertAll(map => DeployState.Of(map).ToManifest("shop", map.Namespace).Written);
        foreach (var (map, json) in maps.Zip(written))
            recorded.AssertWhole(map.Data["state.json"], $"{json["data"]?["state.json"]}");
        var previous = Unpack(maps[0].BinaryData["previous.json.gz"]);
        Assert.Contains("orch.internal/shop/web", previous);
        recorded.AssertWhole(previous, Unpack($"{written[0]["binaryData"]?["previous.json.gz"]}"));

        static string Unpack(string packed)
        {
            using StreamReader text = new(
                new GZipStream(new MemoryStream(Convert.FromBase64String(packed)), CompressionMode.Decompress)
            );
            return text.ReadToEnd();
        }
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithApplications), MemberType = typeof(Release))]
    public async Task The_controllers_keep_every_pod_claim_and_preview(string name)
    {
        using var recorded = await OpenAsync(name);
        OfflineCluster cluster = new(recorded.State, RecordedAt(recorded));
        recorded.Release.AssertNoProblems(
            "its objects read differently.",
            JsonLoss.Between(recorded.Files.Objects, cluster.Objects)
        );

        cluster.UpgradeServers();
        for (var round = 0; cluster.Reconcile(); round++)
            Assert.True(round < 10, "The controllers do not settle.");

        Assert.Equal(Kept(recorded.Files.Objects), Kept(cluster.Objects));

        static IEnumerable<string> Kept(IEnumerable<JsonNode> objects) =>
            from each in objects
            where $"{each["kind"]}" is "Pod" or "PersistentVolumeClaim" or "Namespace"
            where each["metadata"]?["deletionTimestamp"] is null
            let line = $"{JsonLoss.NameOf(each)} {each["metadata"]?["uid"]} {each["spec"]?["volumeName"]}"
            orderby line
            select line;
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithApplications), MemberType = typeof(Release))]
    public async Task The_history_archive_has_the_secret_of_the_first_release(string name)
    {
        using var recorded = await OpenAsync(name);
        var options = recorded.Files.Store();
        var time = TimeProvider.System;

        // It keeps one revision in memory, so the others can only come from the file.
        ReplicatedCluster cluster = new(1, TimeSpan.Zero, 1, options.Keys);
        SnapshotFile.Read(recorded.Files["backup-of-store"], stream => cluster.Load(stream, 1));
        using var archive = HistoryPolicy.Options(new(time), new(time)).Open(options, cluster);
        var changes = archive
            .Changes(new("shop", Secret.KindName), 0, recorded.State.Revision)
            .Select(each => each.Read().After);

        Assert.Equal(
            ["c2Vjb25k", "Zmlyc3Q="],
            changes.OfType<Secret>().Select(each => each.Data["GREETING"]).Distinct()
        );
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithApplications), MemberType = typeof(Release))]
    public async Task A_nodes_watermark_proves_that_an_earlier_backup_is_a_rewind(string name)
    {
        using var recorded = await OpenAsync(name);
        var key = Assert.IsType<byte[]>(ClusterIdentity.KeyIn(new(recorded.Files["data/pki"])));
        Watermarks watermarks = new(bytes => bytes, bytes => ClusterKey.Open(key, bytes), NullLogger.Instance);
        var stored = new WatermarkFile(recorded.Files["data/agent/watermark"], NullLogger.Instance).Latest;
        var earlier = OfflineStore
            .Inspect(recorded.Files["earlier-backup"], new([new(recorded.Files["earlier-backup.key"])]))
            .State;

        Assert.Equal(["n2", "s1"], stored.Nodes);
        Assert.Empty(watermarks.Rewind(recorded.State, "s1", stored, RecordedAt(recorded), () => "uid"));
        Assert.NotEmpty(watermarks.Rewind(earlier, "s1", stored, RecordedAt(recorded), () => "uid"));
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithApplications), MemberType = typeof(Release))]
    public async Task A_saved_bind_mount_and_a_copy_of_the_cluster_are_known(string name)
    {
        using var recorded = await OpenAsync(name);
        var snapshot = Assert.Single(Directory.GetFiles(recorded.Files["copy/store/snapshots"]));

        var copy = OfflineStore.Inspect(snapshot, new([new(recorded.Files["copy/pki/secrets.keys"])])).State;

        recorded.AssertRecords(SavedMount.Prefix, SavedMount.All(recorded.State));
        Assert.Equal((false, true), (recorded.State.IsCopy(), copy.IsCopy()));
        Assert.Equal(new("s1", "10.88.0.1:6441"), Assert.Single(CopyOrigin.Of(copy).Servers));
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithApplications), MemberType = typeof(Release))]
    public void Past_logs_metrics_and_problems_are_read(string name)
    {
        using var files = new Release(name).Extract("applications.tar.gz");
        var time = TimeProvider.System;
        LogStore logs = new(
            files["data/agent/log-history"],
            TimeSpan.FromDays(14),
            new(() => long.MaxValue, () => false),
            time
        );
        PodPlaces places = new(files["data"], files["run"]);
        LogSearcher searcher = new(
            logs,
            new(logs, places, new(time), time, NullLogger.Instance),
            places,
            () => [],
            time
        );
        ControlPlaneOptions options = new("s1", new("https://127.0.0.1:1"))
        {
            TelemetryDirectory = files["data/telemetry"],
        };
        HashSet<string> nodes = [];

        var lines = searcher.Search(new() { Scope = new() { Namespace = "shop" } }).SelectMany(each => each.Entries);
        new MetricsStore(options, time).Read(0, int.MaxValue / 2, new("Node"), (key, _) => nodes.Add(key.Name));

        Assert.Contains("serving on port 8080", lines.Select(each => each.Text.ToStringUtf8()));
        Assert.Contains("s1", nodes);
        Assert.Contains("empty", new IncidentStore(options, time).Open().Select(each => each.Subject.Name));
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithApplications), MemberType = typeof(Release))]
    public async Task The_fingerprint_of_an_append_only_volume_is_still_what_stat_prints(string name)
    {
        using var files = new Release(name).Extract("applications.tar.gz");
        var stored = Assert.Single(Directory.GetFiles(files["data/agent/used-volumes"], "*.fingerprint"));

        var printed = await Shell.RunAsync("stat", "--printf", "%i %.9W", files["data"]);

        Assert.Equal(await File.ReadAllTextAsync(files["append-only.txt"]), await File.ReadAllTextAsync(stored));
        Assert.Equal(printed.Output, VolumeMark.Fingerprint(files["data"]));
    }

    static Task<RecordedFeatures> OpenAsync(string name) =>
        RecordedFeatures.OpenAsync(name, archive: "applications.tar.gz");

    static DateTimeOffset RecordedAt(RecordedFeatures recorded) =>
        DateTimeOffset.Parse(recorded.Text("recorded-at.txt"), System.Globalization.CultureInfo.InvariantCulture);
}
