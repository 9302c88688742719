using System.Text.Json.Nodes;

namespace Orchestrator.Compatibility;

/// <summary>
/// An upgrade restarts no pod. Revisions are matched by a hash of the encoded pod template, so any change of that
/// encoding, such as a new default, would roll every workload of every cluster.
/// </summary>
public sealed class RolloutTests
{
    /// <summary>Controllers that still write after this many passes are in a loop.</summary>
    const int MaxPasses = 20;

    const string Hint =
        " The encoding of a stored pod template must not change, because its hash names the revision."
        + " Apply a new default where the field is read, and do not store it.";

    static readonly string[] RollingKinds = ["Deployment", "StatefulSet", "DaemonSet"];

    static readonly string[] WatchedKinds = ["Pod", "ReplicaSet", "ControllerRevision", "Job", "PersistentVolumeClaim"];

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task Controllers_roll_nothing_after_an_upgrade(string name)
    {
        var release = new Release(name);
        var cluster = await OpenAsync(release);

        release.AssertNoProblems("an upgrade would restart pods." + Hint, Disruptions(cluster));
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task Writing_out_the_settings_rolls_nothing(string name)
    {
        var release = new Release(name);
        var cluster = await OpenAsync(release);
        var legacy = cluster
            .Objects.Where(each => RollingKinds.Contains(KindOf(each)) && each["metadata"]!["behavior"] is null)
            .Select(JsonLoss.NameOf)
            .ToList();
        Assert.NotEmpty(legacy);
        cluster.UpgradeServers();

        release.AssertNoProblems("the migration would restart pods.", Disruptions(cluster));

        Assert.All(cluster.Objects.Where(each => legacy.Contains(JsonLoss.NameOf(each))), each =>
            Assert.Equal("true", (string?)each["metadata"]!["annotations"]!["orchestrator/no-new-privileges"])
        );
        release.AssertNoProblems(
            "applying the same manifests would restart pods.",
            Disruptions(cluster, OfflineCluster.ReadManifest(release.Text("manifests.yaml")))
        );
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task Applying_the_same_manifests_again_rolls_nothing(string name)
    {
        var release = new Release(name);
        var cluster = await OpenAsync(release);
        var manifests = OfflineCluster.ReadManifest(release.Text("manifests.yaml"));

        release.AssertNoProblems(
            "applying the same manifests would restart pods." + Hint,
            Disruptions(cluster, manifests)
        );
    }

    // An apply that changes nothing may be skipped before defaults are filled in; this one has to be written.
    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task Applying_a_change_outside_of_the_template_rolls_nothing(string name)
    {
        var release = new Release(name);
        var cluster = await OpenAsync(release);
        var workloads = ManifestsOf(release, [.. RollingKinds, "ReplicaSet", "Job", "CronJob", "Pod"]);
        foreach (var workload in workloads)
            AddLabel(workload);

        release.AssertNoProblems("labelling a workload would restart pods." + Hint, Disruptions(cluster, workloads));
    }

    // The recorded workloads read every key, so the change is one that raises the generation and keeps the values.
    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task A_config_change_that_pods_do_not_read_rolls_nothing(string name)
    {
        var release = new Release(name);
        var cluster = await OpenAsync(release);
        cluster.UpgradeServers();
        Assert.Empty(Disruptions(cluster));
        var config = ManifestsOf(release, ["ConfigMap", "Secret"]);
        foreach (var each in config)
            each["immutable"] = true;

        release.AssertNoProblems("an unread change would restart pods.", Disruptions(cluster, config));
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task Turning_config_rollouts_off_and_on_rolls_nothing(string name)
    {
        var release = new Release(name);
        var cluster = await OpenAsync(release);
        cluster.UpgradeServers();
        var off = ManifestsOf(release, RollingKinds);
        foreach (var workload in off)
            (workload["metadata"]!["annotations"] ??= new JsonObject())["rollout.orchestrator/on-config-change"] =
                "false";

        release.AssertNoProblems(
            "the annotation would not keep pods running.",
            Disruptions(cluster, [.. off, .. ChangedSecrets(release)])
        );
        release.AssertNoProblems(
            "removing the annotation would restart pods.",
            Disruptions(cluster, ManifestsOf(release, RollingKinds))
        );
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task A_changed_key_that_pods_read_is_detected(string name)
    {
        var release = new Release(name);
        var cluster = await OpenAsync(release);
        cluster.UpgradeServers();
        Assert.Empty(Disruptions(cluster));

        var disruptions = string.Join('\n', Disruptions(cluster, ChangedSecrets(release)));

        Assert.All(RollingKinds, kind =>
            Assert.Matches($@"/{kind.ToLowerInvariant()}-rich-\w+ would be created", disruptions)
        );
    }

    // The other tests would also pass if the stored workloads could not roll at all.
    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task A_changed_template_is_detected_for_every_workload(string name)
    {
        var release = new Release(name);
        var cluster = await OpenAsync(release);
        var workloads = ManifestsOf(release, RollingKinds);
        foreach (var workload in workloads)
            AddLabel(workload["spec"]!["template"]!);

        var disruptions = Disruptions(cluster, workloads);

        Assert.Equal(RollingKinds.Order(), workloads.Select(KindOf).Distinct().Order());
        foreach (var workload in workloads)
        {
            var prefix = $"/{workload["metadata"]!["name"]}-";
            Assert.Contains(disruptions, line =>
                line.Contains(prefix, StringComparison.Ordinal) && line.EndsWith("created", StringComparison.Ordinal)
            );
        }
    }

    static async Task<OfflineCluster> OpenAsync(Release release)
    {
        using var files = release.Extract();
        return new OfflineCluster((await files.OpenStoreAsync()).State, release.RecordedAt);
    }

    static List<JsonNode> ManifestsOf(Release release, string[] kinds) =>
        [.. OfflineCluster.ReadManifest(release.Text("manifests.yaml")).Where(each => kinds.Contains(KindOf(each)))];

    static List<JsonNode> ChangedSecrets(Release release)
    {
        var secrets = ManifestsOf(release, ["Secret"])
            .FindAll(each => (string?)each["metadata"]!["name"] == "credentials");
        Assert.Single(secrets)["stringData"] = new JsonObject { ["password"] = "changed" };
        return secrets;
    }

    static string KindOf(JsonNode resource) => (string)resource["kind"]!;

    static void AddLabel(JsonNode resource) => (resource["metadata"]!["labels"] ??= new JsonObject())["edited"] = "yes";

    /// <summary>Applies manifests, then runs the controllers until they rest or disturb a workload.</summary>
    static List<string> Disruptions(OfflineCluster cluster, IReadOnlyList<JsonNode>? manifests = null)
    {
        var before = Watched(cluster);
        var refusals = (manifests ?? []).SelectMany(cluster.Apply).ToList();
        for (var pass = 0; pass < MaxPasses; pass++)
        {
            var wrote = cluster.Reconcile();
            var disruptions = Differences(before, Watched(cluster)).Order(StringComparer.Ordinal).ToList();
            if (disruptions.Count > 0 || !wrote)
                return [.. disruptions, .. refusals];
        }

        return [$"the controllers still write after {MaxPasses} passes"];
    }

    static Dictionary<string, JsonNode> Watched(OfflineCluster cluster) =>
        cluster.Objects.Where(each => WatchedKinds.Contains(KindOf(each))).ToDictionary(JsonLoss.NameOf);

    static IEnumerable<string> Differences(Dictionary<string, JsonNode> before, Dictionary<string, JsonNode> after)
    {
        foreach (var name in after.Keys.Except(before.Keys))
            yield return $"{name} would be created";
        foreach (var (name, old) in before)
        {
            if (!after.TryGetValue(name, out var current) || current["metadata"]!["deletionTimestamp"] is not null)
                yield return $"{name} would be deleted";
            else if (!JsonNode.DeepEquals(old["metadata"]!["uid"], current["metadata"]!["uid"]))
                yield return $"{name} would be replaced";
            else if (!JsonNode.DeepEquals(old["revision"], current["revision"]))
                yield return $"{name} would be rolled back to";
            else
                foreach (var change in JsonLoss.Between(old["spec"], current["spec"], $"{name}.spec"))
                    yield return change;
        }
    }
}
