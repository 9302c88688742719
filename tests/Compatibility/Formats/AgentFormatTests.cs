using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Compatibility.Recording;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Cri;
using Orchestrator.NodeAgent.Devices;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Logs;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.Reconcile.Volumes.Inventory;

namespace Orchestrator.Compatibility.Formats;

/// <summary>The files that the agents of a release left on their nodes.</summary>
public sealed class AgentFormatTests
{
    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task The_journal_keeps_a_shutdown_and_a_failed_hook(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);

        Assert.NotEmpty(ReadWhole("data/agent/pods"));
        var container = Assert.Single(ReadWhole("n2/agent/pods")).Facts.Of("web");
        Assert.True(container.Exit?.IsInterrupted);
        Assert.Contains("PreStop", Assert.Single(container.HandlerFailures ?? []).Handler, StringComparison.Ordinal);

        IEnumerable<JournalEntry> ReadWhole(string directory)
        {
            var (pods, unreadable) = new PodJournal(recorded.Files[directory]).Load();
            Assert.Empty(unreadable);
            foreach (var (uid, entry) in pods)
                recorded.AssertWhole(
                    File.ReadLines(recorded.Files[$"{directory}/{uid}.json"]).Last(),
                    Encoding.UTF8.GetString(entry.Encode())
                );
            return pods.Values;
        }
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task Identity_files_inventory_and_volume_annotations_agree(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var reported = recorded.RecordData("volumes-s1");

        var scanned = LedgerOf(recorded).Rescan();

        var stored = NodeInventory.Of(recorded.State, "s1")!;
        recorded.AssertWhole(reported, stored.ToJson());
        // The agent's options, its clock and its free space are in no file.
        var volumes = scanned.Volumes.Select(each => each with { Expired = stored.Find(each.Name)?.Expired });
        recorded.AssertWhole(reported, (stored with { Volumes = [.. volumes], Evicted = scanned.Evicted }).ToJson());
        foreach (var held in scanned.Volumes)
            recorded.AssertWhole(
                recorded.Text($"data/agent/claims/.identity/{held.Name}.json"),
                held.Identity!.ToJson()
            );
        var volume = recorded.Find<PersistentVolume>("pvc-");
        Assert.Equal(VolumeIdentity.Of(volume) with { Bound = true }, scanned.Find(volume.Name)?.Identity);
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task A_volume_comes_back_from_the_trash_with_its_data(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var ledger = LedgerOf(recorded);
        var trashed = Assert.Single(ledger.Rescan().Volumes, each => each.TrashedAt is not null);

        Assert.Null(ledger.Claim(trashed.Name, trashed.Identity!));

        Assert.Equal("trashed\n", recorded.Text($"data/agent/claims/{trashed.Name}/marker"));
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task The_agent_recognizes_the_links_into_its_log_mount(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var links = recorded.CreateLinks("log-links.txt", "log");

        LogMount mount = new(
            FormatWriter.AgentOptions($"{RecordedFeatures.WorkDirectory}/data/agent"),
            recorded.Files["log"]
        );

        Assert.Equal(links.Order(), mount.Links().Order());
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task A_pod_keeps_its_device_while_the_plugin_is_down(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var (pod, path) = (recorded.Find<Pod>("device"), recorded.Files["data/agent/devices.json"]);
        DeviceInventory inventory = new(path, _ => pod, TimeProvider.System);
        // Only a registered plugin needs the supervisor.
        PodDevices devices = new(inventory, new(inventory, null!, TimeProvider.System, NullLogger.Instance), []);

        var settings = await devices.PrepareAsync(
            pod,
            pod.Spec.Containers[0],
            recorded.Files[$"run/pods/{pod.Metadata.Uid}"],
            default
        );

        Assert.Equal(["DONGLE=granted"], settings.Edits.Env);
        Assert.Equal(pod.Metadata.Uid, Assert.Single(inventory.Held("example.com/dongle")).PodUid);
        DeviceCheckpoint.Read(path)!.Write(recorded.Files["saved"]);
        recorded.AssertWhole(recorded.Text("data/agent/devices.json"), recorded.Text("saved"));
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task A_node_with_pods_stays_on_containerd_and_uses_the_same_labels(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var options = FormatWriter.AgentOptions(recorded.Files["cri"]);
        Directory.CreateDirectory($"{options.RunDirectory}/pods/running");

        RuntimeChoice.Claim(options with { CriSocket = FormatWriter.CriSocket });
        var refusal = Assert.Throws<IOException>(() => RuntimeChoice.Claim(options));

        Assert.Contains(FormatWriter.CriSocket, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(File.ReadLines(recorded.Files["cri/labels.txt"]), FormatWriter.CriLabels());
    }

    static VolumeLedger LedgerOf(RecordedFeatures recorded) =>
        new(new(recorded.Files["data/agent/claims"]), TimeSpan.FromHours(24), TimeProvider.System, NullLogger.Instance);
}
