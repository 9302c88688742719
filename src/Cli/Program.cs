using Orchestrator.Cli;
using Orchestrator.Cli.Connection;

PublicRoots.LeaveUnread();
return await CommandLine.RunAsync(args);
