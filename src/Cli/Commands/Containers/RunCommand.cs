using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Containers;

/// <summary><c>orch run</c>: creates a pod of an image, and perhaps attaches to it.</summary>
sealed class RunCommand(SharedOptions shared)
{
    readonly Argument<string> _name = new("name") { Description = "the pod's name" };
    readonly Argument<string[]> _words = new("arguments")
    {
        Description = "after --, arguments for the image's entrypoint",
        Arity = ArgumentArity.ZeroOrMore,
    };
    readonly Option<string> _image = new("--image") { Description = "the image to run", Required = true };
    readonly Option<string[]> _env = new("--env") { Description = "NAME=value; repeatable" };
    readonly Option<int?> _port = new("--port") { Description = "the port that the container listens on" };
    readonly Option<string> _labels = new("--labels", "-l")
    {
        Description = "app=web,tier=front; run=NAME when not given",
    };
    readonly Option<string> _restart = new("--restart") { Description = "Always when not given, but Never with --rm" };
    readonly Option<bool> _command = new("--command")
    {
        Description = "the words after -- replace the image's entrypoint",
    };
    readonly Option<bool> _stdin = new("--stdin", "-i")
    {
        Description = "attach, and pass standard input to the container",
    };
    readonly Option<bool> _tty = new("--tty", "-t") { Description = "give the container a terminal; needs -i" };
    readonly Option<bool> _attach = new("--attach")
    {
        Description = "show the container's output and exit with its code",
    };
    readonly Option<bool> _remove = new("--rm") { Description = "delete the pod afterwards; needs -i or --attach" };
    readonly Option<string> _timeout = new("--pod-running-timeout")
    {
        Description = "how long to wait for the container to start",
        DefaultValueFactory = _ => "1m",
    };
    readonly ObjectCreation _creation = new(shared);

    public static Command Create(SharedOptions shared) => new RunCommand(shared).Build();

    /// <exception cref="CliException">There are words, but no <c>--</c> before them.</exception>
    public static string[] WordsAfterDashes(ParseResult parsed, Argument<string[]> argument)
    {
        var words = parsed.GetValue(argument) ?? [];
        return words.Length == 0 || parsed.Tokens.Any(token => token.Type == TokenType.DoubleDash)
            ? words
            : throw new CliException($"the container's command goes after --: -- {string.Join(' ', words)}");
    }

    public static JsonArray ToJson(IEnumerable<string> words) => [.. words.Select(word => (JsonNode)word)];

    Command Build()
    {
        _restart.AcceptOnlyFromAmong("Always", "OnFailure", "Never");
        var command = new Command("run", "Run an image in a new pod.")
        {
            _name,
            _words,
            _image,
            _env,
            _port,
            _labels,
            _restart,
            _command,
            _stdin,
            _tty,
            _attach,
            _remove,
            _timeout,
        };
        _creation.AddTo(command);
        command.SetAction(RunAsync);
        return command;
    }

    async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        var (name, stdin, tty) = (parsed.GetRequiredValue(_name), parsed.GetValue(_stdin), parsed.GetValue(_tty));
        var attaches = stdin || parsed.GetValue(_attach);
        if (tty && !stdin)
            throw new CliException("-t needs -i");
        if (parsed.GetValue(_remove) && !attaches)
            throw new CliException(
                "--rm needs -i or --attach; otherwise the pod would be deleted as soon as it is created"
            );
        attaches &= !_creation.IsDryRun(parsed);
        if (attaches && tty && !RawTerminal.IsThere)
        {
            await Console.Error.WriteLineAsync("Unable to use a TTY - input is not a terminal");
            tty = false;
        }

        var timeout = Spans.Read(parsed.GetRequiredValue(_timeout));
        var exit = await _creation.CreateAsync(parsed, Manifest(parsed, name, tty), name, token, quiet: attaches);
        if (exit != 0 || !attaches)
            return exit;
        using var cluster = shared.Connect(parsed);
        var pod = new AttachedPod(cluster, new ResourceKey(Pod.KindName, shared.Namespace(parsed), name));
        try
        {
            return await pod.RunAsync(stdin, tty, timeout, token);
        }
        finally
        {
            if (parsed.GetValue(_remove))
                await pod.DeleteAsync();
        }
    }

    JsonObject Manifest(ParseResult parsed, string name, bool tty)
    {
        var container = new JsonObject { ["name"] = name, ["image"] = parsed.GetValue(_image) };
        if (WordsAfterDashes(parsed, _words) is [_, ..] words)
            container[parsed.GetValue(_command) ? "command" : "args"] = ToJson(words);
        else if (parsed.GetValue(_command))
            throw new CliException("--command needs the command after --");
        if (parsed.GetValue(_env) is [_, ..] variables)
            container["env"] = new JsonArray([
                .. variables
                    .Select(each => Pair(each, _env))
                    .Select(pair => new JsonObject { ["name"] = pair.Key, ["value"] = pair.Value }),
            ]);
        if (parsed.GetValue(_port) is { } port)
            container["ports"] = new JsonArray(new JsonObject { ["containerPort"] = port });
        if (parsed.GetValue(_stdin))
            (container["stdin"], container["stdinOnce"]) = (true, true);
        if (tty)
            container["tty"] = true;
        var pod = new JsonObject { ["apiVersion"] = "v1", ["kind"] = Pod.KindName };
        foreach (
            var (key, value) in (parsed.GetValue(_labels) ?? $"run={name}")
                .Split(',')
                .Select(each => Pair(each, _labels))
        )
            pod.At("metadata", "labels")[key] = value;
        if (parsed.GetValue(_stdin) || parsed.GetValue(_attach))
            pod.At("metadata", "annotations")[LogPolicy.Annotation] = LogPolicy.Live;
        pod["spec"] = new JsonObject
        {
            ["containers"] = new JsonArray(container),
            ["restartPolicy"] = parsed.GetValue(_restart) ?? (parsed.GetValue(_remove) ? "Never" : "Always"),
        };
        return pod;
    }

    static (string Key, string Value) Pair(string word, Option option) =>
        word.Split('=', 2) is [{ Length: > 0 } key, var value]
            ? (key, value)
            : throw new CliException($"{option.Name} {word}: write key=value");
}
