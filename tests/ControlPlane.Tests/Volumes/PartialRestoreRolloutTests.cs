using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;
using Orchestrator.Volumes.PartialRestore;

namespace Orchestrator.ControlPlane.Tests.Volumes;

public sealed class PartialRestoreRolloutTests : PartialRestoreWorld
{
    [Fact]
    public async Task A_Deployment_gets_the_revisions_of_its_unfinished_rollout_back()
    {
        await CreateAsync("apps/v1", "Deployment", "web2", Workload());
        var backup = await BackUpDuringRolloutAsync();
        await DeleteShopAsync();

        var report = await RestoreAsync(backup);

        Assert.Contains(report.Warnings, each => each.Contains("(revisions 2, 3)", StringComparison.Ordinal));
        Assert.Equal(["web", "web2"], In<Deployment>().Select(each => each.Name));
        Assert.Equal(
            [("web-2", 3), ("web-3", 1)],
            State
                .ControlledBy<ReplicaSet>(ReplicaSet.KindName, In<Deployment>()[0])
                .Select(set => (set.Name, set.Spec.Replicas ?? 1))
        );
    }

    [Theory]
    [InlineData("shop", "'deployments','pods'")]
    [InlineData("copy", "'*'")]
    public async Task A_copy_or_a_user_who_cannot_read_them_gets_a_warning_instead(string target, string resources)
    {
        var backup = await BackUpDuringRolloutAsync();
        await DeleteAsync(Deployment.KindName, ReplicaSet.KindName);
        var user = await GrantAsync("ann", "shop", "'*'", resources);

        var report = await RestoreAsync(
            backup,
            new()
            {
                Selection = new() { Kind = target == "shop" ? Deployment.KindName : "" },
                TargetNamespace = target,
            },
            target == "shop" ? user : Admin
        );

        Assert.Contains(report.Warnings, each => each.Contains("is not restored", StringComparison.Ordinal));
        Assert.Single(In<Deployment>(target));
        Assert.Empty(State.All<ReplicaSet>(ReplicaSet.KindName));
    }

    async Task<OpenBackup> BackUpDuringRolloutAsync()
    {
        var web = await CreateAsync("apps/v1", "Deployment", "web", Workload());
        foreach (var (revision, replicas) in ((int, int)[])[(1, 0), (2, 3), (3, 1)])
        {
            var set = Parse(
                "apps/v1",
                "ReplicaSet",
                $"web-{revision}",
                Workload(spec: $"'replicas':{replicas},"),
                $"'uid':'set-{revision}','annotations':{{'{RolloutAnnotations.Revision}':'{revision}'}}"
            );
            await Servers.WriteAsync(new Create(set.WithOwners([Owners.ReferenceTo(web)])));
        }

        return BackUp();
    }
}
