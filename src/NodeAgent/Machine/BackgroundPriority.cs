using System.ComponentModel;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Machine;

/// <summary>Ranks a program last for CPU and I/O, and first for the OOM killer.</summary>
/// <param name="cgroupRoot">Of the pods; null on a machine without them, where the nice value is enough.</param>
public sealed partial class BackgroundPriority(string? cgroupRoot, ILogger log)
{
    /// <summary>Beside the cgroups of the pods.</summary>
    public const string Cgroup = "background";

    public void Lower(Process process)
    {
        try
        {
            process.PriorityClass = ProcessPriorityClass.BelowNormal; // the I/O priority follows it: ioprio_set(2)
            KernelSetting.Write($"/proc/{process.Id}/oom_score_adj", "1000");
            if (cgroupRoot is not null)
                PodCgroups.JoinLowest($"{cgroupRoot}/{Cgroup}", process.Id);
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or Win32Exception or InvalidOperationException)
        {
            // A backup at the wrong priority is better than none.
            if (!process.HasExited)
                LogKeepsPriority(log, process.Id, failure.Message);
        }
    }

    [LoggerMessage(185, LogLevel.Warning, "background process {Process} may compete with pods: {Problem}")]
    private static partial void LogKeepsPriority(ILogger log, int process, string problem);
}
