using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>
/// On a virtual machine that reports no CPU cache, the runtime collects every 2 MB. Only an environment variable raises
/// that, so a server starts itself again with it.
/// </summary>
static class GcBudget
{
    const string Variable = "DOTNET_GCgen0size";
    const long Gen0Bytes = 16 << 20;

    public static void Ensure()
    {
        var (wanted, set) = ($"{Gen0Bytes:X}", Environment.GetEnvironmentVariable(Variable));
        if (set == wanted)
            Environment.SetEnvironmentVariable(Variable, null); // child processes have their own sizes
        if (
            set is null
            && GC.GetConfigurationVariables().GetValueOrDefault("GCGen0MaxBudget") is long and < Gen0Bytes
            && Environment.ProcessPath is { } program
        )
        {
            Libc.Check(Libc.Setenv(Variable, wanted, overwrite: 1), "setenv");
            NativeProgram.Exec(program);
        }
    }
}
