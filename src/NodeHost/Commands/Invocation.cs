using System.CommandLine;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.NodeHost.Commands;

/// <summary>Runs a parsed command, with the time that it needs to stop after a signal.</summary>
static class Invocation
{
    public static Task<int> RunAsync(ParseResult parsed)
    {
        // Commands that may run pods limit their own stop, which takes longer when the machine shuts down.
        var forPods = parsed.CommandResult.Command.Name is "server" or "agent" or "dev"
            ? HostShutdown.StopPodsTimeout
            : TimeSpan.Zero;
        return parsed.InvokeAsync(
            new InvocationConfiguration
            {
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = SharedOptions.StopTime(parsed) + forPods,
            }
        );
    }
}
