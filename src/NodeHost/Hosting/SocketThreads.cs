using System.Globalization;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>
/// As many threads that watch sockets as there are cores, as the runtime has them itself where all sockets complete on those threads; the ingress's do.
/// Source: dotnet/runtime, SocketAsyncEngine.Unix.cs.
/// </summary>
static class SocketThreads
{
    const string Variable = "DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT";

    /// <summary>More cores are not worth a thread each: the work on these threads is short.</summary>
    const int Most = 8;

    /// <summary>Before the first socket; what the administrator has set stays.</summary>
    public static void OnePerCore()
    {
        if (Environment.GetEnvironmentVariable(Variable) is null) Environment.SetEnvironmentVariable(Variable, Math.Min(Most, Environment.ProcessorCount).ToString(CultureInfo.InvariantCulture));
    }
}
