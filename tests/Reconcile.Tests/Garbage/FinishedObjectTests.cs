using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Garbage;

namespace Orchestrator.Reconcile.Tests.Garbage;

public sealed class FinishedObjectTests
{
    [Fact]
    public void A_flood_of_finished_pods_evicts_only_the_oldest_bare_ones_of_its_namespace()
    {
        var owner = Collector.Widget("owner");
        Pod running = new() { Metadata = Named("running") };
        Collector cluster = new([
            new Namespace { Metadata = Named("other", "") },
            owner,
            running,
            Finished(Named("elsewhere", "other")),
            Finished(Named("owned") with { OwnerReferences = [Owners.ReferenceTo(owner)] }),
            .. Enumerable.Range(0, FinishedObjects.MaxPods + 300).Select(i => Finished(Named($"z{i:0000}"))),
        ]);
        Assert.Equal(300, cluster.Removed.Count);

        cluster.Write(new UpdateStatus(Finished(running.Metadata)));

        Assert.Equal(Enumerable.Range(0, 301).Select(i => $"z{i:0000}"), cluster.Removed);

        static Pod Finished(ObjectMeta metadata) =>
            new()
            {
                Metadata = metadata,
                Status = new() { Phase = PodPhase.Succeeded },
            };
    }

    [Fact]
    public void Old_operations_go_but_not_the_failed_restore_that_holds_a_claim()
    {
        PersistentVolumeClaim claim = new() { Metadata = Named("data") };
        VolumeOperationStatus failed = new() { Phase = VolumeOperationPhase.Failed };
        Collector cluster = new(
            claim,
            new VolumeRestore
            {
                Metadata = Named("a"),
                Spec = new() { ClaimName = "data" },
                Status = failed,
            }
        );
        for (var i = 0; i < FinishedObjects.MaxOperations + 20; i++)
            cluster.Write(
                new Create(new VolumeRestore { Metadata = Named($"r{i}"), Status = failed }),
                new Create(new VolumeBackup { Metadata = Named($"b{i}"), Status = failed }),
                new Create(new VolumeMove { Metadata = Named($"m{i}"), Status = failed })
            );

        Assert.Equal(3 * 20, cluster.Removed.Count);
        Assert.Equal(["b19", "m19", "r19"], cluster.Removed.TakeLast(3).Order(StringComparer.Ordinal));
        Assert.StartsWith("was not restored", ClaimGate.WhyBlocked(cluster.State, claim));
    }

    static ObjectMeta Named(string name, string @namespace = "default") =>
        new()
        {
            Name = name,
            Namespace = @namespace,
            Uid = name,
        };
}
