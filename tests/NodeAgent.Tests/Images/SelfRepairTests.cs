using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Images;

public sealed class SelfRepairTests
{
    [Fact]
    public async Task A_container_that_cannot_start_gets_its_image_repaired()
    {
        await using var agent = await RunningAgent.StartAsync();
        using var images = NodeAgentService.OpenImages(agent.Options with { Servers = [] });
        var image = await images.EnsureAsync(RunningAgent.Busybox, Model.Pods.ImagePullPolicy.Never, default);
        var program = Path.Combine(image.Layers[0], "bin", "busybox");
        File.WriteAllText(program, "");

        agent.Control.Want(RunningAgent.Shell("true"));

        await Eventually.HoldsAsync(() => agent.Log.Contains("repaired image", StringComparison.Ordinal), "the repair");
        Assert.Equal(File.ReadAllBytes("/bin/busybox"), File.ReadAllBytes(program));
    }
}
