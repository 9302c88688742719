using System.Text.Json.Nodes;
using Orchestrator.Testing;

namespace Orchestrator.Architecture;

public sealed class NativeProgramTests
{
    [Fact]
    public void The_native_daemon_depends_on_no_server_code()
    {
        // The lock file has the transitive closure, and a locked restore keeps it current.
        var locked = JsonNode.Parse(File.ReadAllText(RepoRoot.Below("src", "NodeDaemon", "packages.lock.json")))!;
        var names = locked["dependencies"]!["net10.0"]!.AsObject().Select(each => each.Key).ToList();

        Assert.Contains("Orchestrator.NodeAgent", names, StringComparer.OrdinalIgnoreCase);
        Assert.All(names, name =>
            Assert.DoesNotMatch(
                @"(?i)^orchd$|\.(Store|ApiServer|ApiMachinery|ControlPlane|Scheduler)$|Orleans|DotNext",
                name
            )
        );
    }
}
