using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Volumes;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Volumes;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.ControlPlane.Tests.Volumes;

/// <summary>Two replicas that must not share a node, each with two claims, after the restore of their cluster.</summary>
public sealed class RecoveryPlanTests
{
    const int WaitSeconds = 600;

    ClusterState _state = ClusterState.Empty with { Revision = 10 };
    DateTimeOffset _now = DateTimeOffset.UnixEpoch.AddYears(50);

    public RecoveryPlanTests()
    {
        Put("{'apiVersion':'v1','kind':'Namespace','metadata':{'name':'shop'}}");
        foreach (var replica in "12")
        {
            PutNode($"old{replica}", "Unknown");
            string[] claims = [$"data{replica}", $"wal{replica}"];
            foreach (var name in claims)
            {
                var claim = (PersistentVolumeClaim)Put(VolumeWorld.ClaimJson(name));
                var volume = ClaimReconciler.VolumeOf(_state, claim, $"old{replica}") with
                {
                    Status = new() { Usage = VolumeUsage.Used },
                };
                SavedVolume saved = new(
                    "repository",
                    "shop",
                    name,
                    claim.Metadata.Uid,
                    "run",
                    $"of-{name}",
                    1,
                    1,
                    _now
                );
                Write([
                    new Create(volume),
                    new Update(claim.On(volume.Name, $"old{replica}")),
                    _state.Put(saved.RecordName(), saved),
                ]);
            }

            Put(
                $"{{'apiVersion':'v1','kind':'Pod','metadata':{{'name':'db{replica}','namespace':'shop','labels':{{'app':'db'}}}},'spec':{{'nodeName':'old{replica}',"
                    + "'affinity':{'podAntiAffinity':{'requiredDuringSchedulingIgnoredDuringExecution':[{'labelSelector':{'matchLabels':{'app':'db'}},'topologyKey':'kubernetes.io/hostname'}]}},"
                    + "'containers':[{'name':'db','image':'db'}],'volumes':["
                    + string.Join(
                        ',',
                        claims.Select(name => $"{{'name':'{name}','persistentVolumeClaim':{{'claimName':'{name}'}}}}")
                    )
                    + "]}}"
            );
        }

        Write([
            .. Recovery.Begin(
                _state,
                new BackupSettings("/backups", [], "repository", "", new Dictionary<string, int>()),
                WaitSeconds
            ),
        ]);
        _state = _state with { Revision = _state.Revision + RestoreEpoch.Revisions };
    }

    List<VolumeRestore> Restores =>
        [
            .. _state
                .All<VolumeRestore>(VolumeRestore.KindName)
                .OrderBy(each => each.Spec.ClaimName, StringComparer.Ordinal),
        ];

    IEnumerable<string> Targets => Restores.Select(each => $"{each.Spec.Snapshot} {each.Spec.Node}");

    [Fact]
    public void Lost_volumes_wait_for_their_nodes_and_then_go_where_their_pods_fit()
    {
        Assert.Contains("for a node to join", Step(after: 3600)?.Activity);
        Join("new1");
        Assert.Contains("to return (old1, old2)", Step(after: 3600)?.Activity);
        Assert.Empty(Restores);

        Assert.Contains(
            "shop/data2 is not restored: pod db2 could not run there",
            Step(after: WaitSeconds)?.Problems[0]
        );
        Assert.Equal(["of-data1 new1", "of-wal1 new1"], Targets);
        Assert.Equal("new1", Assert.Single(_state.All<Node>(Node.KindName)).Name);

        Join("new2");
        Assert.Equal(0, Step()?.Problems.Count);
        Assert.Equal(["of-data1 new1", "of-data2 new2", "of-wal1 new1", "of-wal2 new2"], Targets);
    }

    [Fact]
    public void A_survivor_keeps_its_volumes_and_an_empty_machine_of_the_same_name_gets_them_restored()
    {
        Join("old1", "data1", "wal1");
        Join("old2");
        Step();
        Assert.Equal(["of-data2 old2", "of-wal2 old2"], Targets);

        Write([
            .. Restores.Select(each => new UpdateStatus(
                each.With(
                    new()
                    {
                        Phase = VolumeOperationPhase.Failed,
                        Message = "S3 is down",
                        CompletionTime = _now,
                    }
                )
            )),
        ]);
        Assert.True(Step() is { Activity: null, Problems: [var first, _] } && first.Contains("S3 is down"));
        Step(after: 3600);
        Assert.Equal(2, Restores.Count(VolumeOperations.IsActive));
    }

    [Fact]
    public void A_late_survivor_cancels_its_restores_and_its_unmanaged_pod_is_created_again()
    {
        Join("old1", "data1", "wal1");
        Join("new");
        Step();
        Step(after: WaitSeconds);
        Assert.Equal(["of-data2 new", "of-wal2 new"], Targets);
        Write([new Delete(new(Pod.KindName, "shop", "db2"), GraceSeconds: 0)]);

        Join("old2", "data2", "wal2");
        Step();

        Assert.Empty(Restores);
        Assert.Equal(["old1", null], _state.All<Pod>(Pod.KindName).Select(pod => pod.Spec.NodeName));
        Assert.Null(Step());
    }

    [Fact]
    public void Nothing_replaces_the_volumes_of_a_node_that_has_yet_to_report()
    {
        Join("old1", "data1", "wal1");
        PutNode("old2", "True");
        Step();
        Step(after: 3600);
        Assert.Empty(Restores);

        Join("old2", "data2");
        Step();
        Assert.Equal(["of-wal2 old2"], Targets);
    }

    [Fact]
    public void A_writable_host_path_is_named_as_not_backed_up()
    {
        Put(
            "{'apiVersion':'v1','kind':'Pod','metadata':{'name':'web','namespace':'shop'},'spec':{'nodeName':'old1',"
                + "'containers':[{'name':'web','image':'web','volumeMounts':[{'name':'a','mountPath':'/a'},{'name':'b','mountPath':'/b','readOnly':true}]}],"
                + "'volumes':[{'name':'a','hostPath':{'path':'/srv/uploads'}},{'name':'b','hostPath':{'path':'/srv/config'}}]}}"
        );
        Write(ClaimReconciler.Phases(_state).Operations);

        Assert.StartsWith("host path /srv/uploads on node old1", Assert.Single(SavedVolume.Excluded(_state)));
    }

    Recovery? Step(int after = 0)
    {
        _now = _now.AddSeconds(after);
        RecoveryPlan plan = new(_state, _now, new Ids((int)_state.Revision));
        var next = plan.Decide(Recovery.Of(_state)!);
        plan.Transactions.ForEach(Write);
        Write([_state.Put(Recovery.Name, next!)]);
        return next;
    }

    string VolumeOf(string claim) =>
        _state.Find<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, "shop", claim)!.Spec.VolumeName!;

    void Join(string node, params string[] claims)
    {
        PutNode(node, "True");
        NodeInventory inventory = new([.. claims.Select(claim => new HeldVolume(VolumeOf(claim)))], 0, []);
        Write([
            new Create(JsonRecords.Of(RestoreEpoch.InventoryKey(node).Name, "") with { Data = inventory.ToJson() }),
        ]);
    }

    void PutNode(string name, string ready) =>
        Put(
            $"{{'apiVersion':'v1','kind':'Node','metadata':{{'name':'{name}','labels':{{'kubernetes.io/hostname':'{name}'}}}},'status':{{'sessionEpoch':{_state.Revision},"
                + $"'allocatable':{{'cpu':'2','memory':'1Gi','pods':'10'}},'conditions':[{{'type':'Ready','status':'{ready}'}}]}}}}"
        );

    Model.Meta.Resource Put(string json)
    {
        var resource = ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
        _state = _state
            .Without(resource.Key)
            .Offline(
                new Create(resource with { Metadata = resource.Metadata with { Uid = $"uid-{resource.Name}" } }),
                _now
            );
        return _state.Find(resource.Key)!;
    }

    void Write(IReadOnlyList<Operation> operations)
    {
        var transition = StateMachine.Apply(
            _state,
            new Command($"{Guid.NewGuid()}", _now, "test") { Operations = operations }
        );
        Assert.IsType<Applied>(transition.Result);
        _state = transition.Next;
    }
}
