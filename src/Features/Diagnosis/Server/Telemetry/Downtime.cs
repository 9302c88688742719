using Orchestrator.Contracts;
using Orchestrator.Diagnosis;
using Orchestrator.ServerCore;

namespace Orchestrator.ControlPlane.Telemetry;

/// <summary>When this server was last not running. Nobody records an outage of all servers while it lasts.</summary>
sealed class Downtime(ControlPlaneOptions options, TimeProvider clock)
{
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(10);

    /// <summary>Longer than a restart of orchd, which leaves the pods running.</summary>
    static readonly TimeSpan MinOutage = HeartbeatInterval + TimeSpan.FromSeconds(15);

    readonly string _path = PathOf(options);

    /// <summary>From the previous process's last heartbeat to this one's start. Null if there was none.</summary>
    public TimeRange? Last { get; } =
        options.KeepsMetrics && new FileInfo(PathOf(options)) is { Exists: true } file
            ? new()
            {
                SinceMilliseconds = new DateTimeOffset(file.LastWriteTimeUtc).ToUnixTimeMilliseconds(),
                UntilMilliseconds = clock.GetUtcNow().ToUnixTimeMilliseconds(),
            }
            : null;

    public static bool IsOutage(Incident incident) =>
        incident is { Name: AlertNames.QuorumLost, Subject.Kind: ObjectName.ClusterKind };

    /// <summary>The time in which all servers that responded were down, if they are a majority.</summary>
    /// <param name="reports">One for each server; null for one that did not respond.</param>
    public static Incident? OutageOf(IReadOnlyList<MinuteReport?> reports)
    {
        var downtimes = reports.OfType<MinuteReport>().Select(each => each.Downtime ?? new()).ToList();
        if (downtimes.Count <= reports.Count / 2)
            return null;
        var (start, end) = (
            downtimes.Max(each => each.SinceMilliseconds),
            downtimes.Min(each => each.UntilMilliseconds)
        );
        return end - start < MinOutage.TotalMilliseconds
            ? null
            : new()
            {
                Name = AlertNames.QuorumLost,
                Subject = ObjectName.Of(ServerFindings.Cluster),
                StartMilliseconds = start,
                EndMilliseconds = end,
                Resolved = true,
                Summary = "the control plane was down",
                Causes =
                {
                    downtimes.Count == reports.Count
                        ? "no server was running"
                        : $"at least {downtimes.Count} of {reports.Count} servers were not running",
                },
            };
    }

    /// <summary>Sets only the file's time, which needs neither a flush nor free space.</summary>
    public void Heartbeat()
    {
        if (!File.Exists(_path))
        {
            DurableFile.CreatePrivateDirectory($"{options.TelemetryDirectory}");
            DurableFile.Replace(_path, []);
        }

        File.SetLastWriteTimeUtc(_path, clock.GetUtcNow().UtcDateTime);
    }

    static string PathOf(ControlPlaneOptions options) => $"{options.TelemetryDirectory}/heartbeat";
}
