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
    return parsed.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = SharedOptions.StopTime(parsed) });
});
