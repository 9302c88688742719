using Orchestrator.Model.Nodes;

namespace Orchestrator.NodeAgent.Session;

/// <summary>
/// Which server gets the next session. During an election every server is slow, and an agent that took them in turn
/// would spend its lease on the one that hangs.
/// </summary>
sealed class ServerChoice(TimeProvider time)
{
    readonly Dictionary<Uri, (long At, bool WasBusy)> _failures = [];
    Uri? _last;

    /// <summary>Never the one that has just failed, unless there is no other. Ties go by the order of the list.</summary>
    public Uri Next(IReadOnlyList<Uri> servers)
    {
        foreach (var removed in _failures.Keys.Except(servers).ToList())
            _failures.Remove(removed);
        return servers
            .OrderBy(server => server == _last)
            .ThenBy(IsAvoided)
            .ThenBy(server => _failures.TryGetValue(server, out var failure) ? failure.At : long.MinValue)
            .First();
    }

    /// <param name="wasBusy">It accepted the connection, and only its welcome was late.</param>
    public void Failed(Uri server, bool wasBusy) =>
        (_last, _failures[server]) = (server, (time.GetTimestamp(), wasBusy));

    bool IsAvoided(Uri server) =>
        _failures.TryGetValue(server, out var failure)
        && !failure.WasBusy
        && time.GetElapsedTime(failure.At) < ClusterTiming.ServerAvoidance;
}
