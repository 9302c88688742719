using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Dockerfiles.Syntax;

namespace Orchestrator.Dockerfiles.Planning;

/// <summary>Plans RUN: its command, heredocs and mounts.</summary>
/// <param name="sourceOf">Finds the stage or image that a mount names.</param>
sealed partial class RunInstruction(StageScope scope, Func<string, Source> sourceOf)
{
    static readonly Dictionary<string, (MountType Type, string[] Options)> MountTypes = new()
    {
        ["bind"] = (MountType.Bind, ["target", "source", "from", "rw", "ro"]),
        ["cache"] = (MountType.Cache, ["target", "id", "sharing", "source", "from", "rw", "ro", "mode", "uid", "gid"]),
        ["tmpfs"] = (MountType.Tmpfs, ["target", "size", "rw", "ro"]),
        ["secret"] = (MountType.Secret, ["target", "id", "source", "env", "required", "ro", "mode", "uid", "gid"]),
    };

    public RunStep Plan(Instruction run)
    {
        if (run.Flag("device") is not null)
            throw new InstructionException("RUN --device is not supported: builds get no devices of the node");
        if (run.Flag("security") is not (null or "sandbox") and var security)
            throw new InstructionException($"RUN --security={security} is not supported: every step runs confined");
        if (run.Flag("network") is not (null or "default" or "none") and var network)
            throw new InstructionException($"RUN --network={network} is not supported; use default or none");
        var (command, script) = run.IsJson ? (null, null) : CommandOf(run);
        return new RunStep(run.Line, run.Text)
        {
            Arguments = command is null ? run.Arguments : scope.Config.WithShell(command),
            Script = script,
            Environment = scope.Environment(),
            Proxies = scope.Proxies(),
            User = scope.Config.Text("User"),
            WorkingDirectory = "/" + scope.Resolve(""),
            Mounts = [.. run.AllFlags("mount").Select(Mount)],
            HasNetwork = run.Flag("network") != "none",
        };
    }

    static (string Command, string? Script) CommandOf(Instruction run)
    {
        // A heredoc alone is the script. In any other command the shell reads the heredocs itself.
        if (run.Heredocs is not [var only] || Words.WithHeredocs(run.Arguments[0]).Count > 1)
            return (run.Arguments[0] + string.Concat(run.Heredocs.Select(doc => $"\n{doc.Body}{doc.Name}")), null);
        return only.Content.StartsWith("#!", StringComparison.Ordinal)
            ? (RunStep.ScriptPath, only.Content)
            : (only.Content, null);
    }

    RunMount Mount(string text)
    {
        var options = ReadOptions(text);
        var typeName = options.Remove("type", out var written) ? written.ToLowerInvariant() : "bind";
        if (!MountTypes.TryGetValue(typeName, out var known))
            throw new InstructionException(
                $"RUN --mount=type={typeName} is not supported; use bind, cache, tmpfs or secret"
            );
        if (options.Keys.Except(known.Options).FirstOrDefault() is { } unknown)
            throw new InstructionException(
                $"a {typeName} mount has no option \"{unknown}\"; it takes {string.Join(", ", known.Options)}"
            );
        var target = options.GetValueOrDefault("target", "");
        RunMount mount = new(known.Type, scope.Resolve(target))
        {
            IsReadOnly = Boolean(options, "ro")
                ?? !Boolean(options, "rw")
                ?? known.Type is MountType.Bind or MountType.Secret,
            Uid = Id(options, "uid"),
            Gid = Id(options, "gid"),
            Mode =
                options.TryGetValue("mode", out var mode)
                    ? ModeChange.ParseOctal(mode) ?? throw new InstructionException($"mode={mode} is not an octal mode")
                : known.Type == MountType.Secret ? 0b100_000_000u
                : 0b111_101_101u,
        };
        if (known.Type == MountType.Secret)
            return Secret(mount, options, target);
        if (mount.Target.Length == 0)
            throw new InstructionException($"a {typeName} mount needs a target other than /");
        return mount with
        {
            From =
                options.GetValueOrDefault("from") is { Length: > 0 } from ? sourceOf(from)
                : known.Type == MountType.Bind ? new Source.Context()
                : new Source.Scratch(),
            Path = PosixPath.Clean(options.GetValueOrDefault("source", "")),
            Id = options.GetValueOrDefault("id") is { Length: > 0 } id ? id : "/" + mount.Target,
            SizeBytes = options.TryGetValue("size", out var size) ? Bytes(size) : 0,
            // Waiting for the cache gives a private mount what it asks for: no other writer.
            IsLocked = options.GetValueOrDefault("sharing", "shared").ToLowerInvariant() switch
            {
                "shared" => false,
                "locked" or "private" => true,
                var other => throw new InstructionException($"sharing={other} is not shared, private or locked"),
            },
        };
    }

    static RunMount Secret(RunMount mount, Dictionary<string, string> options, string target)
    {
        var id = options.GetValueOrDefault("id") ?? options.GetValueOrDefault("source") ?? PosixPath.Name(target);
        var variable = options.GetValueOrDefault("env");
        if (id.Length == 0 || variable is "" || (target.Length > 0 && mount.Target.Length == 0))
            throw new InstructionException("a secret mount needs an id, or a file as its target");
        return mount with
        {
            Id = id,
            Variable = variable,
            IsRequired = Boolean(options, "required") ?? false,
            Target =
                target.Length > 0 ? mount.Target
                : variable is null ? PosixPath.Clean("run/secrets/" + PosixPath.Name(id))
                : "",
        };
    }

    Dictionary<string, string> ReadOptions(string text)
    {
        Dictionary<string, string> options = [];
        foreach (var parts in text.Split(',').Select(field => field.Split('=', 2)))
        {
            var name = parts[0].ToLowerInvariant() switch
            {
                "dst" or "destination" => "target",
                "src" => "source",
                "readonly" => "ro",
                "readwrite" => "rw",
                var other => other,
            };
            options[name] =
                parts is [_, var value] ? scope.Expand(value)
                : name is "ro" or "rw" or "required" ? "true"
                : throw new InstructionException($"\"{parts[0]}\" in --mount={text} is not name=value");
        }

        return options;
    }

    static bool? Boolean(Dictionary<string, string> options, string name) =>
        options.GetValueOrDefault(name)?.ToLowerInvariant() switch
        {
            null => null,
            "true" or "t" or "1" => true,
            "false" or "f" or "0" => false,
            var other => throw new InstructionException($"{name}={other} is not true or false"),
        };

    static uint Id(Dictionary<string, string> options, string name) =>
        int.TryParse(options.GetValueOrDefault(name, "0"), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            ? (uint)id
            : throw new InstructionException($"{name}={options[name]} is not a numeric id");

    static long Bytes(string text) =>
        SizePattern().Match(text.ToLowerInvariant()) is { Success: true, Groups: var groups }
            ? (long)(
                double.Parse(groups["number"].ValueSpan, CultureInfo.InvariantCulture)
                * Math.Pow(
                    1024,
                    groups["unit"].Success ? "kmgt".IndexOf(groups["unit"].Value, StringComparison.Ordinal) + 1 : 0
                )
            )
            : throw new InstructionException($"size={text} is not a size, such as 64m");

    [GeneratedRegex(@"\A(?<number>[0-9]{1,15}(\.[0-9]+)?) ?((?<unit>[kmgt])i?)?b?\z")]
    private static partial Regex SizePattern();
}
