using System.Text.Json.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.NodeAgent.Machine;

/// <summary>
/// A container's cgroup settings from its requests and limits, as Kubernetes translates them.
/// </summary>
static class ResourceLimits
{
    // The kernel's period is 100 ms; below 1 ms of quota it refuses (cgroup v1 cpu, sched-bwc).
    public const long PeriodMicroseconds = 100_000;
    const long SmallestQuota = 1_000;
    const long SharesPerCore = 1_024;
    const long SmallestShares = 2;
    const long LargestShares = 262_144;
    const long MillicoresPerCore = 1_000;

    /// <param name="endsWhole">End all of it when the kernel kills one of its processes for memory: what is left would be a container that runs by halves.</param>
    public static JsonObject Json(ResourceRequirements resources, bool privileged, bool endsWhole, long pids = ProcessLimits.DefaultPids)
    {
        var json = Compute(resources);
        json["pids"] = new JsonObject { ["limit"] = pids };
        json["devices"] = privileged ? new JsonArray(Allow(null, null, null, "rwm")) : Devices();
        if (endsWhole)
            json["unified"] = new JsonObject { ["memory.oom.group"] = "1" };
        return json;
    }

    /// <summary>The settings that a resize changes.</summary>
    public static JsonObject Compute(ResourceRequirements resources)
    {
        JsonObject cpu = new() { ["shares"] = Shares(resources.RequestOf(ResourceNames.Cpu).Millis) };
        if (Quota(resources) is { } quota)
        {
            cpu["quota"] = quota;
            cpu["period"] = PeriodMicroseconds;
        }

        JsonObject json = new() { ["cpu"] = cpu };
        // Without swap beyond it: a container over its limit is killed, not slowed down for everyone.
        if (resources.Limits.TryGetValue(ResourceNames.Memory, out var memory) && memory.Units > 0)
            json["memory"] = new JsonObject { ["limit"] = memory.Units, ["swap"] = memory.Units };
        return json;
    }

    /// <summary>Microseconds of each period; null without a CPU limit.</summary>
    public static long? Quota(ResourceRequirements resources) =>
        resources.Limits.TryGetValue(ResourceNames.Cpu, out var limit) && limit.Millis > 0
            ? Math.Max(SmallestQuota, limit.Millis * PeriodMicroseconds / MillicoresPerCore)
            : null;

    /// <summary>True where the kernel can end a cgroup as a whole: version 2, with its memory controller (the kernel's admin-guide/cgroup-v2).</summary>
    public static bool CanEndWhole()
    {
        const string controllers = "/sys/fs/cgroup/cgroup.controllers";
        return File.Exists(controllers) && File.ReadAllText(controllers).Split([' ', '\n']).Contains("memory");
    }

    /// <summary>
    /// Limits of each process (getrlimit(2)): no core dumps, which a program of the host may take, outside of the container's limits (core(5)). It is spared only at a limit of one byte, which no
    /// file has room in either. Who is privileged has the node's own.
    /// </summary>
    public static JsonArray OfProcess(bool privileged, params IReadOnlyList<Ulimit> asked) => new(
    [
        .. asked.Where(limit => privileged || limit is not { Name: "core", Hard: 0 })
            .UnionBy(privileged ? [] : [new Ulimit("core", 1, 1)], limit => limit.Name)
            .Select(limit => new JsonObject { ["type"] = $"RLIMIT_{limit.Name.ToUpperInvariant()}", ["soft"] = limit.Soft, ["hard"] = limit.Hard }),
    ]);

    public static long Shares(long millicores) =>
        Math.Clamp(millicores * SharesPerCore / MillicoresPerCore, SmallestShares, LargestShares);

    // All denied but the devices every program expects (runtime-spec, config-linux.md, "Default Devices").
    static JsonArray Devices() => new(
    [
        new JsonObject { ["allow"] = false, ["access"] = "rwm" },
        Allow("c", 1, 3, "rwm"), Allow("c", 1, 5, "rwm"), Allow("c", 1, 7, "rwm"), Allow("c", 1, 8, "rwm"), Allow("c", 1, 9, "rwm"),
        Allow("c", 5, 0, "rwm"), Allow("c", 5, 2, "rwm"), Allow("c", 136, null, "rwm"),
    ]);

    static JsonObject Allow(string? type, int? major, int? minor, string access)
    {
        JsonObject rule = new() { ["allow"] = true, ["access"] = access };
        if (type is not null)
            rule["type"] = type;
        if (major is not null)
            rule["major"] = major;
        if (minor is not null)
            rule["minor"] = minor;
        return rule;
    }
}
