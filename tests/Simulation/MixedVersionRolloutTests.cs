using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.ServerCore.Peering;
using static Orchestrator.Simulation.AppManifest;

namespace Orchestrator.Simulation;

/// <summary>During a rolling upgrade a server of release 8d8d701 may become the leader at any time, and must roll nothing.</summary>
public sealed class MixedVersionRolloutTests
{
    static readonly ServerInfo Released = new("s2", "127.0.0.1:1", "https://127.0.0.1:2", "0.1.0");

    static readonly ServerInfo Upgraded = Released with { Features = ServerFeatures.Own };

    readonly SmallCluster _cluster = new(seed: 1);

    [Theory]
    [MemberData(nameof(ConfigRolloutTests.Kinds), MemberType = typeof(ConfigRolloutTests))]
    public void A_released_leader_finds_the_running_revision_after_every_change_that_rolled_nothing(string kind)
    {
        var app = Start(kind, Released);
        var pods = Uids();
        Assert.True(ReleasedLeaderKeepsPods(kind));

        _cluster.Apply(Secret("password: one, unused: b"));
        Assert.True(ReleasedLeaderKeepsPods(kind));

        _cluster.Apply(
            $"{app with { Annotations = "rollout.orchestrator/on-config-change: 'false'" }}",
            Secret("password: two")
        );
        Assert.True(ReleasedLeaderKeepsPods(kind));

        Register(Upgraded);
        _cluster.Apply($"{app}", Secret("password: two, unused: c"));
        Assert.Equal(pods, Uids());

        _cluster.Apply(Secret("password: three"));
        Assert.Empty(pods.Intersect(Uids()));
    }

    [Theory]
    [MemberData(nameof(ConfigRolloutTests.Kinds), MemberType = typeof(ConfigRolloutTests))]
    public void Revisions_are_renamed_only_once_a_server_is_downgraded(string kind)
    {
        Start(kind, Upgraded);
        var pods = Uids();
        _cluster.Apply(Secret("password: one, unused: b"));
        Assert.False(ReleasedLeaderKeepsPods(kind));

        Register(Released);

        Assert.True(ReleasedLeaderKeepsPods(kind));
        Assert.Equal(pods, Uids());
    }

    AppManifest Start(string kind, ServerInfo server)
    {
        var app = new AppManifest(kind, "app") { Container = ReadsPassword };
        _cluster.Start(2);
        Register(server);
        _cluster.Apply(Secret("password: one, unused: a"), $"{app}");
        return app;
    }

    void Register(ServerInfo server)
    {
        Assert.IsType<Applied>(_cluster.Write(server.Put(_cluster.State)!));
        _cluster.Settle();
    }

    List<string?> Uids() => [.. _cluster.Pods.Select(pod => pod.Metadata.Uid)];

    /// <summary>Looks for the wanted revision as 8d8d701 does, and says whether all pods are of it.</summary>
    bool ReleasedLeaderKeepsPods(string kind)
    {
        var state = _cluster.State;
        var template = state.Find(new ResourceKey(kind, "default", "app")) switch
        {
            Deployment deployment => deployment.Spec.Template,
            StatefulSet set => set.Spec.Template,
            var other => ((DaemonSet)other!).Spec.Template,
        };
        var secret = state.Find(new ResourceKey("Secret", "default", "store"))!;
        var versions = ReleasedHash(
            Encoding.UTF8.GetBytes($"{secret.Key} {secret.Metadata.Uid} {secret.Metadata.Generation}\n")
        );
        var annotations = new Dictionary<string, string> { ["rollout.orchestrator/content"] = versions };
        var hash = ReleasedHash(
            ModelJson.Encode(template with { Metadata = template.Metadata with { Annotations = annotations } })
        );

        Assert.Equal(2, _cluster.Ready.Count);
        return _cluster.Pods.All(IsWanted);

        bool IsWanted(Pod pod) =>
            kind == "Deployment"
                ? state
                    .Find(new ResourceKey("ReplicaSet", "default", pod.Metadata.Controller()!.Name))!
                    .Metadata.Labels["pod-template-hash"] == hash
                : pod.Metadata.Labels["controller-revision-hash"] == $"app-{hash}"
                    && state.Find(new ResourceKey("ControllerRevision", "default", $"app-{hash}")) is not null;
    }

    // FNV-1a as ten base-27 digits.
    static string ReleasedHash(byte[] content)
    {
        var hash = content.Aggregate(14695981039346656037UL, (sum, octet) => (sum ^ octet) * 1099511628211UL);
        var text = new StringBuilder();
        for (; text.Length < 10; hash /= 27)
            text.Append("bcdfghjklmnpqrstvwxz2456789"[(int)(hash % 27)]);
        return text.ToString();
    }
}
