using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Contracts.Security;
using Orchestrator.Model;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.Compatibility;

/// <summary>Today's agent takes over the running pods in the journal of a release.</summary>
public sealed class AgentJournalTests
{
    const string Journal = "data/agent/pods";
    const string Key = "data/pki/agent-cache.key";

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public void The_entry_of_every_pod_is_read_with_nothing_lost(string name)
    {
        var release = new Release(name);
        using var files = release.Extract();

        var (pods, unreadable) = new PodJournal(files[Journal]).Load();

        release.AssertNoProblems("the agent cannot read its journal.", unreadable);
        var stored = files.Objects.Where(each => (string?)each["kind"] == "Pod");
        Assert.Equal(stored.Select(pod => (string)pod["metadata"]!["uid"]!).Order(), pods.Keys.Order());
        release.AssertNoProblems(
            "its agent journal reads differently.",
            pods.SelectMany(pod =>
                JsonLoss.Between(
                    Lines(files, $"{pod.Key}.json").Last(),
                    JsonNode.Parse(pod.Value.Encode()),
                    pod.Value.Pod.Name
                )
            )
        );
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public void Network_services_ConfigMaps_and_Secrets_are_read_with_nothing_lost(string name)
    {
        var release = new Release(name);
        using var files = release.Extract();
        var journal = new PodJournal(files[Journal], keyFile: files[Key]);

        var network = JsonSerializer.SerializeToNode(journal.LoadNetwork(), JournalJson.Default.Options);

        release.AssertNoProblems(
            "its agent journal reads differently.",
            [
                .. JsonLoss.Between(Lines(files, "network").Single(), network, "network"),
                .. JsonLoss.Between(Lines(files, "services"), journal.LoadServices().Select(OfflineCluster.ToJson)),
                .. JsonLoss.Between(Lines(files, "contents"), journal.LoadContents().Select(OfflineCluster.ToJson)),
            ]
        );
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task The_agent_restarts_no_container_and_reports_the_same_status(string name)
    {
        var release = new Release(name);
        using var files = release.Extract();
        var entries = new PodJournal(files[Journal]).Load().Pods;
        var stored = (await files.OpenStoreAsync()).State.All<Pod>(Pod.KindName).ToList();
        Assert.Contains(stored, pod => pod.Status.Phase == PodPhase.Running);

        // An agent starts with the pod in its journal, and then receives the one in the store.
        var problems =
            from pod in stored
            let entry = entries[pod.Metadata.Uid!]
            from wanted in new[] { entry.Pod, pod }
            from problem in Disruptions(wanted, entry.Facts, release.RecordedAt)
            select problem;

        release.AssertNoProblems("an upgraded agent would disturb running pods.", problems.Distinct());
    }

    static IEnumerable<string> Disruptions(Pod pod, PodFacts facts, DateTimeOffset now)
    {
        var decision = PodMachine.Decide(pod, PodHistory.By(facts, now), now);
        var steps = decision.Steps.Where(step => step is not (PodStep.Probe or PodStep.Refresh));
        var status = JsonLoss.Between(
            JsonNode.Parse(ModelJson.Encode(facts.Status)),
            JsonNode.Parse(ModelJson.Encode(decision.Status)),
            $"{pod.Name}.status"
        );
        return steps.Select(step => $"{pod.Name}: {step}").Concat(status);
    }

    static IEnumerable<JsonNode> Lines(ReleaseFiles files, string file) =>
        Encoding
            .UTF8.GetString(FileEncryption.Decrypt(File.ReadAllBytes(files[$"{Journal}/{file}"]), files[Key]))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonNode.Parse(line)!);
}
