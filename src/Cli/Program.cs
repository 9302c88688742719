using Orchestrator.Cli;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Native;

if (OperatingSystem.IsWindows())
{
    WindowsConsole.Prepare();
    // Or an ssh.exe in a project's directory would run in place of the system's.
    Environment.SetEnvironmentVariable("NoDefaultCurrentDirectoryInExePath", "1");
}
else if (OperatingSystem.IsMacOS())
    AppContext.SetSwitch("System.Net.Security.UseNetworkFramework", true); // the default, Secure Transport, ends at TLS 1.2
else
    PublicRoots.LeaveUnread();
return await CommandLine.RunAsync(args);
