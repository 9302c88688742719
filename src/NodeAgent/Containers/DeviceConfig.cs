using System.Text.Json.Nodes;
using Orchestrator.NodeAgent.Devices;
using Orchestrator.NodeAgent.Devices.Cdi;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>Adds what device plugins and CDI ask for to a container's config.json.</summary>
static class DeviceConfig
{
    const uint PermissionBits = 0b111_111_111,
        ReadWriteForAll = 0b110_110_110;

    /// <param name="volumes">The container's own mounts, which no device's mount hides.</param>
    public static void Apply(
        JsonObject config,
        DeviceSettings settings,
        IReadOnlyList<ContainerMount> volumes,
        ProcessUser user
    )
    {
        var edits = settings.Edits;
        foreach (var (key, value) in settings.Annotations)
            config["annotations"]?[key] = value;
        foreach (var variable in edits.Env)
        {
            var env = ListAt(config, "process", "env");
            var prefix = variable[..(variable.IndexOf('=', StringComparison.Ordinal) + 1)];
            env.RemoveAll(other => $"{other}".StartsWith(prefix, StringComparison.Ordinal));
            env.Add((JsonNode)variable);
        }

        foreach (var group in edits.AdditionalGids.Except([0u, .. user.AdditionalGids]))
            ListAt(config, "process", "user", "additionalGids").Add((JsonNode)group);
        foreach (var node in edits.DeviceNodes)
            AddNode(config, node, user);
        var taken = volumes.Select(volume => AsDirectory(volume.Destination)).ToHashSet();
        foreach (var mount in edits.Mounts.Where(mount => !taken.Contains(AsDirectory(mount.ContainerPath))))
            AddMount(ListAt(config, "mounts"), mount);
        foreach (var hook in edits.Hooks)
            ListAt(config, "hooks", hook.HookName).Add((JsonNode)Json(hook));
    }

    static void AddNode(JsonObject config, CdiNode node, ProcessUser user)
    {
        var source = node.HostPath is { Length: > 0 } path ? path : node.Path;
        var host = DeviceNode.At(source);
        if (node is not ({ Type: "p" } or { Type.Length: > 0, Major: > 0 }))
        {
            var type = (host ?? throw new IOException($"there is no device at {source}")).IsBlock ? "b" : "c";
            if (node.Type is "b" or "c" && node.Type != type)
                throw new IOException($"device {source} has type {type}, not {node.Type}");
            node =
                node.Major > 0
                    ? node with
                    {
                        Type = type,
                    }
                    : node with
                    {
                        Type = type,
                        Major = host.Major,
                        Minor = host.Minor,
                    };
        }

        var mode = (node.FileMode ?? (uint?)host?.Mode ?? ReadWriteForAll) & PermissionBits;
        ListAt(config, "linux", "devices").RemoveAll(other => $"{other?["path"]}" == node.Path);
        Add(
            ListAt(config, "linux", "devices"),
            new()
            {
                ["path"] = node.Path,
                ["fileMode"] = mode,
                ["uid"] = node.Uid ?? user.Uid,
                ["gid"] = node.Gid ?? user.Gid,
            }
        );
        if (node is { Type: "b" or "c", Permissions: not "none" })
        {
            var access = node.Permissions is null or "" ? "rwm" : node.Permissions;
            Add(ListAt(config, "linux", "resources", "devices"), new() { ["allow"] = true, ["access"] = access });
        }

        void Add(JsonArray list, JsonObject entry)
        {
            (entry["type"], entry["major"], entry["minor"]) = (node.Type, node.Major, node.Minor);
            list.Add((JsonNode)entry);
        }
    }

    static void AddMount(JsonArray mounts, CdiMount mount)
    {
        var target = AsDirectory(mount.ContainerPath);
        mounts.RemoveAll(other => TargetOf(other) == target);
        var firstInside = mounts
            .TakeWhile(other => !TargetOf(other).StartsWith(target, StringComparison.Ordinal))
            .Count();
        var type = mount.Type is null or "" ? "bind" : mount.Type;
        mounts.Insert(
            firstInside,
            MountList.Mount(mount.ContainerPath, type, mount.HostPath, [.. mount.Options ?? []])
        );

        static string TargetOf(JsonNode? other) => AsDirectory($"{other?["destination"]}");
    }

    static JsonObject Json(CdiHook hook)
    {
        JsonObject json = new() { ["path"] = hook.Path, ["args"] = OciConfig.Texts(hook.Args ?? [hook.Path]) };
        if (hook.Env is { } env)
            json["env"] = OciConfig.Texts(env);
        if (hook.Timeout is { } seconds)
            json["timeout"] = seconds;
        return json;
    }

    static string AsDirectory(string path) => Path.GetFullPath(path, "/").TrimEnd('/') + "/";

    static JsonArray ListAt(JsonNode parent, params ReadOnlySpan<string> path) =>
        path is [var last]
            ? (parent[last] ??= new JsonArray()).AsArray()
            : ListAt(parent[path[0]] ??= new JsonObject(), path[1..]);
}
