using System.Text.Json.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.Compose.Conversion;

/// <summary>Converts limits and reservations, in Compose's spelling and in Swarm's.</summary>
static class ResourceSettings
{
    /// <summary>Of the CFS scheduler, in microseconds.</summary>
    const double DefaultPeriod = 100_000;

    public static void Convert(PodDraft pod)
    {
        var (source, resources) = (pod.Source, pod.Service.Deploy["resources"]);
        var (limits, reservations) = (resources["limits"], resources["reservations"]);
        var quota =
            source["cpu_quota"].Number / (source["cpu_period"].Number is > 0 and var period ? period : DefaultPeriod);
        var cpu = Cores(limits["cpus"].Number, source["cpus"].Number, quota);
        var memory = Bytes(limits["memory"].Integer, source["mem_limit"].Integer);
        var gpus =
            source["gpus"].Items.Sum(Gpus)
            + reservations["devices"]
                .Items.Sum(device => device["capabilities"].Texts.Contains("gpu") ? Gpus(device) : Other(device));
        pod.Container.Set(
            (
                "resources",
                Json.Object(
                    (
                        "limits",
                        Json.Object(("cpu", cpu), ("memory", memory), (ResourceNames.Gpu, gpus > 0 ? $"{gpus}" : null))
                    ),
                    (
                        "requests",
                        // A limit alone would be reserved in full, which Docker does not do.
                        Json.Object(
                            ("cpu", Cores(reservations["cpus"].Number) ?? (cpu is null ? null : "0")),
                            (
                                "memory",
                                Bytes(reservations["memory"].Integer, source["mem_reservation"].Integer)
                                    ?? (memory is null ? null : "0")
                            )
                        )
                    )
                )
            )
        );
        ConvertProcessLimits(pod, [source["pids_limit"], limits["pids"]]);
        if (source["shm_size"] is { Integer: > 0 and var size } shm && source["ipc"].Text != "host")
            pod.Mount(shm, "/dev/shm", MemoryVolume(size), readOnly: false);
    }

    public static (string, JsonObject) MemoryVolume(long? size) =>
        ("emptyDir", new JsonObject().Set(("medium", "Memory"), ("sizeLimit", Bytes(size))));

    static void ConvertProcessLimits(PodDraft pod, Setting[] spellings)
    {
        var (ulimits, pids) = (pod.Source["ulimits"], Array.Find(spellings, each => each.Integer is not (null or 0)));
        if (ulimits.Entries is [_, ..] entries)
            pod.Annotations[ProcessLimits.UlimitsAnnotation] = string.Join(
                ',',
                entries.Select(each => $"{each.Name}={each.Text ?? $"{each["soft"].Text}:{each["hard"].Text}"}")
            );
        if (pids?.Integer is { } count)
            pod.Annotations[ProcessLimits.PidsAnnotation] = count < 0 ? "-1" : $"{count}";
        ProcessLimits.Read(pod.Annotations, (key, problem) =>
            (key == ProcessLimits.PidsAnnotation ? pids : ulimits)?.Error(problem)
        );
    }

    /// <summary>The first that is set; 0 and -1 mean no limit.</summary>
    static string? Cores(params double?[] values) =>
        Array.Find(values, value => value > 0) is { } cores ? $"{(long)Math.Max(1, Math.Round(cores * 1000))}m" : null;

    static string? Bytes(params long?[] values) =>
        Array.Find(values, value => value > 0) switch
        {
            null => null,
            var bytes when bytes % (1 << 20) == 0 => $"{bytes >> 20}Mi",
            var bytes => $"{bytes}",
        };

    static int Gpus(Setting request)
    {
        request.Accept();
        if (ushort.TryParse(request["count"].Text, out var count))
            return count;
        var chosen = Math.Max(1, request["device_ids"].Items.Count);
        request.Warn($"the scheduler chooses the devices, and the service gets {chosen}; set count for another number");
        return chosen;
    }

    static int Other(Setting request)
    {
        request.Accept();
        request.Warn("has no effect: only devices with the capability gpu can be reserved");
        return 0;
    }
}
