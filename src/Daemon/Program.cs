using System.CommandLine;
using Orchestrator.Daemon.Commands;
using Orchestrator.Daemon.Edge;
using Orchestrator.Daemon.Hosting;

SocketThreads.OnePerCore();
WorkerThreads.EnoughToWait();
// Before the command line is built: the edge process has no options, and would load the control plane for them.
return await StartFailures.Guarded(args is [EdgeProcesses.Subcommand, _, _] ? EdgeHost.RunAsync : () =>
{
    var root = CommandTree.Create();
    var parsed = root.Parse(Configuration.Complete(root, args, Environment.GetEnvironmentVariables()));

    // Commands that may run pods limit their own stop, which takes longer when the machine shuts down.
    var forPods = parsed.CommandResult.Command.Name is "server" or "agent" or "dev" ? HostShutdown.StopPodsTimeout : TimeSpan.Zero;
    return parsed.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = SharedOptions.StopTime(parsed) + forPods });
});
