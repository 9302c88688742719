using System.Runtime;

namespace Orchestrator.Daemon.Server;

/// <summary>
/// Uses the runtime's multicore JIT: a start records the methods that it needs, and the next start prepares them on
/// another core while this one reads the store. The runtime ignores a profile of another build.
/// </summary>
sealed class StartupProfile : IDisposable
{
    static readonly TimeSpan Recorded = TimeSpan.FromSeconds(10);

    readonly ITimer _end;

    /// <param name="runDirectory">It does not outlive a reboot, so a power cut can't leave a damaged profile.</param>
    public StartupProfile(string runDirectory)
    {
        ProfileOptimization.SetProfileRoot(runDirectory);
        ProfileOptimization.StartProfile("startup.profile");
        _end = TimeProvider.System.CreateTimer(_ => Save(), null, Recorded, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Ends the recording. Starting no profile writes the current one, which otherwise happens only at a clean exit.</summary>
    public void Save()
    {
        _end.Dispose();
        ProfileOptimization.StartProfile(null);
    }

    public void Dispose() => _end.Dispose();
}
