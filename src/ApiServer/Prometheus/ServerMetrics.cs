using System.Diagnostics;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Contracts;

namespace Orchestrator.ApiServer.Prometheus;

/// <summary>The series of one server that monitoring charts expect of kube-apiserver.</summary>
static class ServerMetrics
{
    public static IReadOnlyList<MetricFamily> Families(
        RequestMetrics requests,
        ResourceRegistry registry,
        string gitVersion
    ) =>
        [
            new("apiserver_request_total", "Requests by verb, resource and status code.", _ => requests.Totals),
            new("apiserver_request_duration_seconds", "Response time, without watches and streams.", _ =>
                requests.Durations
            )
            {
                Type = "histogram",
            },
            new("apiserver_current_inflight_requests", "Requests being served or queued.", _ => requests.InFlight),
            new("apiserver_longrunning_requests", "Open watches and streams.", _ => requests.LongRunning),
            new("apiserver_storage_objects", "Stored objects by resource.", source =>
                from kind in registry.All.DistinctBy(each => each.StorageName)
                where kind.Verbs.Contains("watch")
                select new MetricSample(
                    source.State.Objects.GetValueOrDefault(kind.StorageName)?.Count ?? 0,
                    [("resource", kind.GroupResource)]
                )
            ),
            new("kubernetes_build_info", "The version of the API.", _ => [new(1, [("git_version", gitVersion)])]),
            new("process_cpu_seconds_total", "CPU time of orchd.", _ =>
                [new(Environment.CpuUsage.TotalTime.TotalSeconds, [])]
            ),
            new("process_resident_memory_bytes", "Resident memory of orchd.", _ => [new(Environment.WorkingSet, [])]),
            new("process_start_time_seconds", "Start of orchd, in Unix time.", _ => [new(StartTime(), [])]),
        ];

    static long StartTime()
    {
        using var process = Process.GetCurrentProcess();
        return new DateTimeOffset(process.StartTime).ToUnixTimeSeconds();
    }
}
