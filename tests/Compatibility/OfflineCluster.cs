using System.Text.Json.Nodes;
using Orchestrator.Manifests;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Testing;

namespace Orchestrator.Compatibility;

/// <summary>
/// Today's admission and controllers over a state, at a fixed time. Objects go in and out as JSON, so that a change of
/// the object model or the API layer concerns this class and not the assertions.
/// </summary>
sealed class OfflineCluster(ClusterState state, DateTimeOffset now)
{
    static readonly TimeSpan NodeLease = TimeSpan.FromSeconds(90);

    readonly Ids _ids = new(seed: 1);
    ClusterState _state = state;

    public IReadOnlyList<JsonNode> Objects => ObjectsOf(_state);

    /// <summary>All objects that the API serves.</summary>
    public static IReadOnlyList<JsonNode> ObjectsOf(ClusterState state) =>
        [
            .. state
                .Objects.Where(kind => kind.Key != Model.Meta.Record.KindName)
                .SelectMany(kind => kind.Value.Values)
                .Select(ToJson),
        ];

    public static JsonNode ToJson(Resource resource) => JsonNode.Parse(ModelJson.Encode(resource))!;

    /// <summary>The objects that <c>orch apply</c> sends for a manifest.</summary>
    public static IReadOnlyList<JsonNode> ReadManifest(string yaml)
    {
        var manifest = ManifestReader.Read([new ManifestFile("manifests.yaml", yaml)]);
        Assert.True(manifest.IsRight, $"The manifest is refused:\n{string.Join('\n', manifest.Problems)}");
        return [.. manifest.Objects.Select(each => each.Written)];
    }

    /// <summary>Applies one object. Returns the reasons if it is refused.</summary>
    public IReadOnlyList<string> Apply(JsonNode resource)
    {
        var decision = Admitting.Apply(_state, [resource.ToJsonString()], _ids.Uid);
        if (decision.Problems.Count == 0)
            Commit(decision.Operations);
        return
        [
            .. decision.Problems.Select(problem =>
                $"{JsonLoss.NameOf(resource)} would be refused: {problem.Path}: {problem.Message}"
            ),
        ];
    }

    /// <summary>Makes every server say that it is of this version.</summary>
    public void UpgradeServers() =>
        Commit([
            .. ServerInfo
                .All(_state)
                .Select(server => (server with { Version = $"{ClusterVersion.Own}.0" }).Put(_state))
                .OfType<Operation>(),
        ]);

    /// <summary>Runs every controller once, as a new leader does. Returns whether anything was written.</summary>
    public bool Reconcile()
    {
        var revision = _state.Revision;
        foreach (var work in Work.All(_state))
            Commit(work.Decide(_state, now, _ids, NodeLease, ControlPlaneOptions.UsualClusterCidr).Operations);
        return _state.Revision != revision;
    }

    void Commit(IReadOnlyList<Operation> operations)
    {
        if (operations.Count == 0)
            return;
        var transition = StateMachine.Apply(_state, new Command(_ids.Uid(), now, "test") { Operations = operations });
        Assert.True(transition.Result is Applied, $"The write is refused: {transition.Result}");
        _state = transition.Next;
    }
}
