using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Api;

/// <summary>Removed pods are found in the history, also when their node is gone.</summary>
public sealed class RemovedPodsTests
{
    [Fact]
    public async Task A_workload_lists_its_own_removed_pods_and_a_crash_is_not_pushed_out_by_later_ones()
    {
        await using var store = await ScriptedLog.OpenStoreAsync(100);
        await RemoveAsync(store, "crashed", "web-abc", exitCode: 3);
        await RemoveAsync(store, "foreign", "web-api-abc", exitCode: 3);
        for (var i = 0; i < 12; i++)
            await RemoveAsync(store, $"stopped-{i}", "web-def", exitCode: 0);

        var removed = await FindAsync(store, "deploy", "web");

        Assert.Equal(
            [.. Enumerable.Range(2, 10).Reverse().Select(i => $"stopped-{i}"), "crashed"],
            removed.Select(each => each.Pod.Name)
        );
        Assert.Equal(3, PodEnding.Of(removed[^1].Pod.ToResource<Pod>().Status).ExitCode);
        Assert.DoesNotContain(removed, each => each.KeptOnNode);
        Assert.Equal("foreign", Assert.Single(await FindAsync(store, "pod", "uid-foreign")).Pod.Name);
        Assert.Equal("crashed", Assert.Single(await FindAsync(store, "replicaset", "web-abc")).Pod.Name);
        Assert.Empty(await FindAsync(store, "pod", "crashed", "other"));
    }

    static async Task<IReadOnlyList<RemovedPod>> FindAsync(
        ClusterStore store,
        string kind,
        string name,
        string @namespace = ""
    )
    {
        var api = DirectCall.ApiOver(store);
        return (
            await api.RemovedPods(
                new RemovedPodsRequest
                {
                    Kind = kind,
                    Name = name,
                    Namespace = @namespace,
                },
                new DirectCall()
            )
        ).Pods;
    }

    static async Task RemoveAsync(ClusterStore store, string name, string replicaSet, int exitCode)
    {
        OwnerReference owner = new()
        {
            ApiVersion = "apps/v1",
            Kind = "ReplicaSet",
            Name = replicaSet,
            Uid = replicaSet,
            Controller = true,
        };
        ContainerStatus ended = new()
        {
            Name = "main",
            State = new ContainerState { Terminated = new TerminatedState { ExitCode = exitCode } },
        };
        Pod pod = new()
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                Namespace = "default",
                Uid = $"uid-{name}",
                OwnerReferences = [owner],
            },
            Spec = new PodSpec { NodeName = "n1" },
            Status = new PodStatus { ContainerStatuses = [ended] },
        };
        foreach (var operation in new Operation[] { new Create(pod), new Delete(pod.Key, GraceSeconds: 0) })
        {
            var time = DateTimeOffset.UnixEpoch.AddSeconds(store.Current.Revision);
            Assert.IsType<Applied>(
                await store.WriteAsync(
                    new Command(Guid.NewGuid().ToString(), time, "test") { Operations = [operation] }
                )
            );
        }
    }
}
