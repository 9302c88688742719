using System.CommandLine;
using Orchestrator.NodeHost.Commands;
using Orchestrator.NodeHost.Edge;
using Orchestrator.NodeHost.Hosting;

SocketThreads.OnePerCore();
WorkerThreads.EnoughToWait();
return await StartFailures.Guarded(() =>
{
    NativeProgram.KeepProcessName();
    if (args is [EdgeProcesses.Subcommand, _, _])
        return EdgeHost.RunAsync(
            (_, _, _) => throw new StartException("an edge process with an ingress needs orchd-proxy, not orchd-node")
        );
    RootCommand root = [AgentCommand.Create(), IngressCommand.Create()];
    return Invocation.RunAsync(root.Parse(NativeProgram.ReceiveArguments()));
});
