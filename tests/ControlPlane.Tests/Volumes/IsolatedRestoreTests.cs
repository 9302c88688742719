using Grpc.Core;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ControlPlane.Tests.Volumes;

public sealed class IsolatedRestoreTests : PartialRestoreWorld
{
    [Fact]
    public async Task A_copy_is_isolated_until_that_is_lifted_and_the_original_is_not()
    {
        await CreateAsync("apps/v1", "Deployment", "web", Workload());
        var backup = BackUp();

        var report = await RestoreAsync(backup, new() { TargetNamespace = "copy" });

        Assert.Contains(report.Warnings, each => each.Contains("orch isolation lift copy"));
        Assert.Equal((IsolationLevel.None, IsolationLevel.Full), (Level("shop"), Level("copy")));
        var copy = (Namespace)State.Find(new(Namespace.KindName, "", "copy"))!;
        await Servers.WriteAsync(new Update(copy.WithLevel(IsolationLevel.None)));
        await DeleteAsync(Deployment.KindName);
        await RestoreAsync(backup, new() { TargetNamespace = "copy", Overwrite = true });
        Assert.Equal(IsolationLevel.None, Level("copy"));
    }

    [Fact]
    public async Task An_existing_namespace_is_isolated_for_any_caller_unless_that_cuts_its_workloads_off()
    {
        await CreateAsync("apps/v1", "Deployment", "web", Workload());
        await CreateAsync("v1", "Namespace", "/empty");
        await CreateAsync("v1", "Namespace", "/busy");
        await CreateAsync("apps/v1", "Deployment", "busy/own", Workload());
        var backup = BackUp();
        await GrantAsync("ann", "shop", "'get','list'", "'deployments'");
        var ann = await GrantAsync("ann", "empty", "'*'", "'deployments'");

        await RestoreAsync(backup, new() { TargetNamespace = "empty", DryRun = true }, ann);
        Assert.Equal(IsolationLevel.None, Level("empty"));
        await RestoreAsync(backup, new() { TargetNamespace = "empty" }, ann);
        Assert.Equal(IsolationLevel.Full, Level("empty"));

        var refused = await Assert.ThrowsAsync<RpcException>(() =>
            RestoreAsync(backup, new() { TargetNamespace = "busy" })
        );
        Assert.Contains("has workloads of its own", refused.Status.Detail);
        Assert.Single(In<Deployment>("busy"));
    }

    IsolationLevel Level(string name) => NamespaceIsolation.Of(State, name);
}
