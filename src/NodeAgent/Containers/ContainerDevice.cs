using System.Text.Json.Nodes;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>A volume's block device, which a container has at a path of its own choice.</summary>
sealed record ContainerDevice(string Path, DeviceNode Node, bool ReadOnly, string HostPath)
{
    const int OwnerAndGroup = 0b110_110_000;

    /// <summary>Adds the devices to the "linux" part of a config.json. They belong to the container's user.</summary>
    public static void AddTo(JsonObject linux, IReadOnlyList<ContainerDevice> devices, ProcessUser user)
    {
        foreach (var device in devices)
        {
            var list = (linux["devices"] ??= new JsonArray()).AsArray();
            list.RemoveAll(other => $"{other?["path"]}" == device.Path);
            list.Add(
                (JsonNode)
                    device.Json(
                        ("path", device.Path),
                        ("fileMode", OwnerAndGroup),
                        ("uid", user.Uid),
                        ("gid", user.Gid)
                    )
            );
            linux["resources"]
                ?["devices"]?.AsArray()
                .Add((JsonNode)device.Json(("allow", true), ("access", device.ReadOnly ? "rm" : "rwm")));
        }
    }

    JsonObject Json(params (string Name, JsonNode Value)[] more)
    {
        JsonObject json = new()
        {
            ["type"] = "b",
            ["major"] = Node.Major,
            ["minor"] = Node.Minor,
        };
        foreach (var (name, value) in more)
            json[name] = value;
        return json;
    }
}
