using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Machine;

namespace Orchestrator.NodeAgent.Orun;

/// <summary>
/// The config.json of the container that holds a pod's shared PID namespace. The other containers see its process, so
/// it has no more rights than the least of them, and no file but its program.
/// </summary>
static class PauseConfig
{
    public const string Program = "pause";

    const int Nobody = 65534;

    /// <summary>Below that of every container: all of them end with it.</summary>
    const int OomScore = -998;

    /// <param name="place">Of any container of the pod, for its namespaces.</param>
    public static byte[] Make(ContainerPlace place, string rootfs, string cgroupsPath)
    {
        var namespaces = OciConfig.Namespaces(place with { PidNamespace = null });
        JsonObject config = new()
        {
            ["ociVersion"] = OciConfig.Version,
            ["process"] = new JsonObject
            {
                ["user"] = new JsonObject { ["uid"] = Nobody, ["gid"] = Nobody },
                ["args"] = OciConfig.Texts([$"/{Program}", "reap"]),
                ["cwd"] = "/",
                ["capabilities"] = CapabilitySet.Json(new() { Capabilities = new() { Drop = ["ALL"] } }, Nobody),
                ["oomScoreAdj"] = int.Max(place.LeastOomScore, OomScore),
                ["rlimits"] = ResourceLimits.OfProcess(privileged: false),
                ["noNewPrivileges"] = true,
            },
            ["root"] = new JsonObject { ["path"] = rootfs, ["readonly"] = true },
            ["mounts"] = new JsonArray(
                MountList.Mount("/proc", "proc", "proc", "nosuid", "noexec", "nodev"),
                MountList.Mount("/dev", "tmpfs", "tmpfs", "nosuid", "noexec", "mode=755", "size=64k")
            ),
            ["linux"] = new JsonObject
            {
                ["namespaces"] = namespaces,
                ["cgroupsPath"] = cgroupsPath,
                ["resources"] = ResourceLimits.Json(new ResourceRequirements(), privileged: false, endsWhole: false),
                ["maskedPaths"] = OciConfig.Texts(KernelFiles.Masked),
                ["readonlyPaths"] = OciConfig.Texts(KernelFiles.ReadOnly),
                ["seccomp"] = SyscallFilter.Json([]),
            },
        };
        return Encoding.UTF8.GetBytes(config.ToJsonString());
    }
}
