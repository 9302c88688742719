namespace Orchestrator.NodeAgent.Devices.Cdi;

/// <summary>What devices add to a container, as the Container Device Interface writes it.</summary>
sealed record ContainerEdits
{
    /// <summary>Each as NAME=value.</summary>
    public List<string> Env { get; set; } = [];
    public List<CdiNode> DeviceNodes { get; set; } = [];
    public List<CdiMount> Mounts { get; set; } = [];
    public List<CdiHook> Hooks { get; set; } = [];
    public List<uint> AdditionalGids { get; set; } = [];

    public void Add(ContainerEdits more)
    {
        Env.AddRange(more.Env);
        DeviceNodes.AddRange(more.DeviceNodes);
        Mounts.AddRange(more.Mounts);
        Hooks.AddRange(more.Hooks);
        AdditionalGids.AddRange(more.AdditionalGids);
    }
}

/// <summary>A device node. Type, numbers and mode default to those of the host's node.</summary>
sealed record CdiNode(
    string Path,
    string? HostPath = null,
    string? Permissions = null,
    string? Type = null,
    uint Major = 0,
    uint Minor = 0,
    uint? FileMode = null,
    uint? Uid = null,
    uint? Gid = null
);

sealed record CdiMount(
    string HostPath,
    string ContainerPath,
    IReadOnlyList<string>? Options = null,
    string? Type = null
);

sealed record CdiHook(
    string HookName,
    string Path,
    IReadOnlyList<string>? Args = null,
    IReadOnlyList<string>? Env = null,
    int? Timeout = null
);
