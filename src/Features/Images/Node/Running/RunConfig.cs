using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Dockerfiles.Planning;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Machine;

namespace Orchestrator.NodeAgent.Builds.Running;

/// <summary>
/// The config.json of a RUN step. It is confined like a pod that kubectl creates, and yields to pods: it has the least
/// CPU weight, and is the first that the kernel kills for memory.
/// </summary>
sealed record RunConfig(RunStep Step, string Rootfs, ProcessUser User, RunMounts Mounts)
{
    const int FirstToKill = 1000;

    public required string Cgroup { get; init; }

    /// <summary>Null for a new one with only a loopback interface.</summary>
    public required string? NetworkNamespace { get; init; }

    public required string? AppArmorProfile { get; init; }

    public required long MemoryBytes { get; init; }

    public byte[] ToJson()
    {
        var resources = ResourceLimits.Json(new(), privileged: false, ResourceLimits.CanEndWhole());
        resources["memory"] = new JsonObject { ["limit"] = MemoryBytes, ["swap"] = MemoryBytes };
        JsonObject network = new() { ["type"] = "network" };
        if (NetworkNamespace is not null)
            network["path"] = NetworkNamespace;
        JsonObject config = new()
        {
            ["ociVersion"] = OciConfig.Version,
            ["hostname"] = BuildSandbox.Hostname,
            ["process"] = Process(),
            ["root"] = new JsonObject { ["path"] = Rootfs },
            ["mounts"] = Mounts.ToJson(),
            ["linux"] = new JsonObject
            {
                ["namespaces"] = new JsonArray([
                    network,
                    .. ((string[])["pid", "mount", "cgroup", "ipc", "uts"]).Select(type => new JsonObject
                    {
                        ["type"] = type,
                    }),
                ]),
                ["cgroupsPath"] = Cgroup,
                ["resources"] = resources,
                ["rootfsPropagation"] = "private",
                ["maskedPaths"] = OciConfig.Texts(KernelFiles.Masked),
                ["readonlyPaths"] = OciConfig.Texts(KernelFiles.ReadOnly),
                ["seccomp"] = SyscallFilter.Json(CapabilitySet.Of(null)),
            },
        };
        return Encoding.UTF8.GetBytes(config.ToJsonString());
    }

    JsonObject Process()
    {
        var environment = Mounts
            .Variables.Concat(Step.Environment)
            .Concat(Step.Proxies)
            .DistinctBy(entry => entry.Split('=')[0]);
        JsonObject process = new()
        {
            ["user"] = new JsonObject
            {
                ["uid"] = User.Uid,
                ["gid"] = User.Gid,
                ["umask"] = 0b000_010_010,
                ["additionalGids"] = new JsonArray([
                    .. User.AdditionalGids.Prepend(User.Gid).Select(id => JsonValue.Create(id)),
                ]),
            },
            ["args"] = OciConfig.Texts(Step.Arguments),
            ["env"] = OciConfig.Texts(environment),
            ["cwd"] = Step.WorkingDirectory,
            ["capabilities"] = CapabilitySet.Json(null, User.Uid),
            ["oomScoreAdj"] = FirstToKill,
            ["rlimits"] = ResourceLimits.OfProcess(privileged: false),
            ["noNewPrivileges"] = false, // Dockerfiles use sudo after USER
        };
        if (AppArmorProfile is not null)
            process["apparmorProfile"] = AppArmorProfile;
        return process;
    }
}
