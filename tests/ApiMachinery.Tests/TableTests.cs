using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Tables;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiMachinery.Tests;

public sealed class TableTests
{
    [Theory]
    [InlineData(false, false, "0/2 Init:0/2")]
    [InlineData(true, false, "1/2 Init:1/2")]
    [InlineData(true, true, "2/2 Running")]
    public void A_sidecar_that_runs_holds_nothing_up(bool begun, bool initialized, string shown)
    {
        Pod pod = new()
        {
            Spec = new PodSpec { InitContainers = [new Container { Name = "proxy", Image = "x", RestartPolicy = RestartPolicy.Always }, new Container { Name = "setup", Image = "x" }], Containers = [new Container { Name = "main", Image = "x" }] },
            Status = new PodStatus
            {
                Phase = initialized ? PodPhase.Running : PodPhase.Pending,
                Conditions = [new Condition { Type = PodConditions.Initialized, Status = initialized ? ConditionStatus.True : ConditionStatus.False }],
                InitContainerStatuses = [new ContainerStatus { Name = "proxy", Ready = begun, Started = begun, State = new ContainerState { Running = new RunningState() } }, new ContainerStatus { Name = "setup", State = initialized ? new ContainerState { Terminated = new TerminatedState() } : new ContainerState() }],
                ContainerStatuses = [new ContainerStatus { Name = "main", Ready = initialized, State = initialized ? new ContainerState { Running = new RunningState() } : new ContainerState() }],
            },
        };
        Assert.Equal(shown, Row(pod, "READY", "STATUS"));
    }

    [Fact]
    public void Budgets_classes_and_quotas_show_what_is_set()
    {
        Assert.Equal("1 N/A", Row(new PodDisruptionBudget { Spec = new PodDisruptionBudgetSpec { MinAvailable = 1 } }, "MIN AVAILABLE", "MAX UNAVAILABLE"));
        Assert.Equal("N/A 25%", Row(new PodDisruptionBudget { Spec = new PodDisruptionBudgetSpec { MaxUnavailable = "25%" } }, "MIN AVAILABLE", "MAX UNAVAILABLE"));
        Assert.Equal("1000 true PreemptLowerPriority", Row(new PriorityClass { Value = 1000, GlobalDefault = true }, "VALUE", "GLOBAL-DEFAULT", "PREEMPTIONPOLICY"));
        var hard = new Dictionary<string, Quantity> { ["requests.cpu"] = Quantity.Parse("2"), ["pods"] = Quantity.Parse("5"), ["limits.cpu"] = Quantity.Parse("4") };
        Assert.Equal("pods: 0/5, requests.cpu: 0/2 limits.cpu: 0/4", Row(new ResourceQuota { Status = new() { Hard = hard } }, "REQUEST", "LIMIT"));
    }

    static string Row(Resource resource, params string[] columns) =>
        string.Join(' ', columns.Select(name => Table.Of(BuiltInResources.Registry.FindFor(resource)!).Single(column => column.Name == name).Cell(resource, DateTimeOffset.UnixEpoch)));
}
