using System.Text.Json.Nodes;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>The devices of the node, which a privileged container has in its /dev (as with Docker and containerd).</summary>
static class HostDevices
{
    // Every container has its own of these.
    static readonly string[] Own = ["console", "fd", "mqueue", "ptmx", "pts", "shm"];

    public static JsonArray Json() => new([.. Find("/dev")]);

    static IEnumerable<JsonNode> Find(string directory)
    {
        foreach (var path in Directory.EnumerateFileSystemEntries(directory).Order(StringComparer.Ordinal))
        {
            if (Own.Contains(Path.GetFileName(path)) || new FileInfo(path).LinkTarget is not null)
                continue;
            if (Directory.Exists(path))
            {
                foreach (var below in Find(path))
                    yield return below;
            }
            else if (DeviceNode.At(path) is { } device)
            {
                yield return new JsonObject
                {
                    ["path"] = path, ["type"] = device.IsBlock ? "b" : "c", ["major"] = device.Major, ["minor"] = device.Minor,
                    ["fileMode"] = device.Mode, ["uid"] = device.Uid, ["gid"] = device.Gid,
                };
            }
        }
    }
}
