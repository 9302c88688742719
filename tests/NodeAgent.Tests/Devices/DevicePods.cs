using Orchestrator.Model.Pods;
using Orchestrator.Model.Values;
using Orchestrator.NodeAgent.Tests.Machine;

namespace Orchestrator.NodeAgent.Tests.Devices;

static class DevicePods
{
    /// <param name="scheduled">The numbers that the scheduler chose.</param>
    public static Pod Requesting(string resource, int count, string scheduled = "", string script = "true")
    {
        var limits = new Dictionary<string, Quantity> { [resource] = Quantity.FromCount(count) };
        var pod = RunningAgent.Shell(script, container => container with { Resources = new() { Limits = limits } });
        var annotations = new Dictionary<string, string> { [Pod.DevicesAnnotation] = scheduled };
        return pod with { Metadata = pod.Metadata with { Annotations = annotations } };
    }
}
