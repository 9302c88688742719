using System.Text.Json.Nodes;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Orun;

/// <summary>
/// A file that describes a command for the runtime: the container's own process, with other arguments, and the terminal's size in it, so that
/// the command never sees another one (runtime-spec, config.md, "process").
/// </summary>
sealed class ProcessFile : IDisposable
{
    const string Terminal = "TERM=";

    ProcessFile(string path) => Path = path;

    public string Path { get; }

    /// <param name="directory">One that only root can enter.</param>
    public static ProcessFile Write(string directory, string bundle, ExecStart start)
    {
        var config = JsonNode.Parse(File.ReadAllBytes(System.IO.Path.Combine(bundle, "config.json")));
        var process = config?["process"]?.AsObject() ?? throw new IOException($"{bundle} describes no process");
        process["terminal"] = start.Tty;
        if (start.Operation?.Process is { } options) Apply(options, process, $"{config["root"]?["path"]}");
        process["args"] = OciConfig.Texts(start.Command);
        if (start.Size is { Columns: > 0, Rows: > 0 } size) process["consoleSize"] = new JsonObject { ["height"] = size.Rows, ["width"] = size.Columns };
        if (start.Tty && process["env"] is JsonArray environment && !environment.Any(each => each?.GetValue<string>().StartsWith(Terminal, StringComparison.Ordinal) == true))
            environment.Add((JsonNode)(Terminal + "xterm"));
        ProcessFile file = new(System.IO.Path.Combine(PrivateDirectory.Make(directory), $"{Guid.NewGuid():N}.json"));
        File.WriteAllText(file.Path, process.ToJsonString());
        return file;
    }

    static void Apply(ProcessOptions options, JsonObject process, string rootfs)
    {
        if (options.WorkingDirectory.Length > 0) process["cwd"] = options.WorkingDirectory;
        var inherited = process["env"]?.AsArray().Select(each => $"{each}") ?? [];
        process["env"] = OciConfig.Texts([.. inherited.Concat(options.Environment).GroupBy(each => each.Split('=')[0]).Select(same => same.Last())]);
        if (options.User.Length == 0) return;
        var user = Images.ImageUser.Resolve(rootfs, options.User);
        var groups = user.AdditionalGids.Prepend(user.Gid).Distinct().Select(group => (JsonNode)group);
        process["user"] = new JsonObject { ["uid"] = user.Uid, ["gid"] = user.Gid, ["additionalGids"] = new JsonArray([.. groups]) };
        // Root has what the container's root would have, and others have none.
        var bounding = process["capabilities"]?["bounding"] ?? new JsonArray();
        var held = user.Uid == 0 ? bounding : new JsonArray();
        process["capabilities"] = new JsonObject { ["bounding"] = bounding.DeepClone(), ["permitted"] = held.DeepClone(), ["effective"] = held.DeepClone() };
    }

    public void Dispose() => File.Delete(Path);
}
