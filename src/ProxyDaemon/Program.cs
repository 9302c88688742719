using Orchestrator.NodeHost.Edge;
using Orchestrator.NodeHost.Hosting;
using Orchestrator.ProxyDaemon;

SocketThreads.OnePerCore();
WorkerThreads.EnoughToWait();
NativeProgram.KeepProcessName();
return await StartFailures.Guarded(() => EdgeHost.RunAsync(EdgeIngress.StartAsync, AssemblyPreload.Run));
