using System.CommandLine;
using Orchestrator.Daemon.Commands;
using Orchestrator.Daemon.Hosting;

SocketThreads.OnePerCore();
WorkerThreads.EnoughToWait();
var root = CommandTree.Create();
return await StartFailures.Guarded(() =>
{
    var parsed = root.Parse(Configuration.Complete(root, args, Environment.GetEnvironmentVariables()));
    return parsed.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = SharedOptions.StopTime(parsed) });
});
