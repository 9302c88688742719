using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Dockerfiles.Syntax;

namespace Orchestrator.Dockerfiles.Planning;

/// <summary>Applies the instructions that change only an image's configuration, for one stage.</summary>
sealed partial class ConfigInstructions(StageScope scope)
{
    /// <summary>Counts each port of a range.</summary>
    const int MaxPorts = 2 * ushort.MaxValue;

    static readonly (string Flag, string Field)[] HealthDurations =
    [
        ("interval", "Interval"),
        ("timeout", "Timeout"),
        ("start-period", "StartPeriod"),
        ("start-interval", "StartInterval"),
    ];

    bool _hasCommand;
    int _ports;

    ImageConfig Config => scope.Config;

    public void Apply(Instruction instruction)
    {
        var arguments = instruction.Arguments;
        switch (instruction.Keyword)
        {
            case "ENV":
                foreach (var (name, value) in Pairs(instruction))
                    Config.SetVariable(name, scope.Variables[name] = value);
                break;
            case "LABEL":
                foreach (var (name, value) in Pairs(instruction))
                    Config.Map("Labels")[name] = value;
                break;
            case "CMD":
                _hasCommand = true;
                Config.Set("Cmd", Command(instruction));
                break;
            case "ENTRYPOINT":
                Config.Set("Entrypoint", Command(instruction));
                if (!_hasCommand)
                    Config.Set("Cmd", null);
                break;
            case "EXPOSE":
                foreach (var port in arguments.Select(scope.Expand).SelectMany(Words.AtBlanks).SelectMany(Ports))
                    Config.Map("ExposedPorts")[port] = new JsonObject();
                break;
            case "VOLUME":
                foreach (var path in arguments.Select(scope.Expand))
                    Config.Map("Volumes")[
                        path.Length > 0 ? path : throw new InstructionException("VOLUME needs a path")
                    ] = new JsonObject();
                break;
            case "USER":
                Config.Set("User", scope.Expand(arguments[0]));
                break;
            case "STOPSIGNAL":
                Config.Set("StopSignal", Signal(scope.Expand(arguments[0])));
                break;
            case "SHELL":
                Config.Set("Shell", ImageConfig.ArrayOf(arguments));
                break;
            case "HEALTHCHECK":
                Config.Set("Healthcheck", HealthCheck(instruction));
                break;
            case "MAINTAINER":
                Config.Document["author"] = arguments[0];
                break;
            case "ONBUILD":
                var trigger =
                    arguments[0] + string.Concat(instruction.Heredocs.Select(doc => $"\n{doc.Body}{doc.Name}"));
                Config.Set("OnBuild", ImageConfig.ArrayOf([.. Config.Texts("OnBuild"), trigger]));
                break;
            default:
                throw new System.Diagnostics.UnreachableException(instruction.Keyword);
        }
    }

    // All are expanded before any is set: in "ENV a=1 b=$a", b gets the earlier value of a.
    List<(string Name, string Value)> Pairs(Instruction instruction) =>
        [
            .. instruction
                .Arguments.Select(scope.Expand)
                .Chunk(2)
                .Select(pair =>
                    pair[0].Length > 0
                        ? (pair[0], pair[1])
                        : throw new InstructionException($"{instruction.Keyword} has an empty name")
                ),
        ];

    JsonArray? Command(Instruction instruction) =>
        instruction.Arguments.Count == 0
            ? null
            : ImageConfig.ArrayOf(
                instruction.IsJson ? instruction.Arguments : Config.WithShell(instruction.Arguments[0])
            );

    IEnumerable<string> Ports(string text)
    {
        var match = PortPattern().Match(text);
        var first = match.Success ? int.Parse(match.Groups["first"].ValueSpan, CultureInfo.InvariantCulture) : -1;
        var last = match.Groups["last"].Success
            ? int.Parse(match.Groups["last"].ValueSpan, CultureInfo.InvariantCulture)
            : first;
        if (first < 0 || last < first || last > ushort.MaxValue)
            throw new InstructionException($"\"{text}\" is not a port; write 80, 53/udp or 8000-8010");
        if ((_ports += last - first + 1) > MaxPorts)
            throw new InstructionException($"the stage exposes more than {MaxPorts} ports");
        var protocol = match.Groups["protocol"].Success ? match.Groups["protocol"].Value.ToLowerInvariant() : "tcp";
        return Enumerable.Range(first, last - first + 1).Select(port => $"{port}/{protocol}");
    }

    static string Signal(string text) =>
        SignalPattern().IsMatch(text)
            ? text
            : throw new InstructionException($"\"{text}\" is not a signal; write a name such as SIGTERM, or a number");

    static JsonObject HealthCheck(Instruction instruction)
    {
        JsonObject check = new() { ["Test"] = ImageConfig.ArrayOf(instruction.Arguments) };
        foreach (var (flag, field) in HealthDurations)
        {
            if (instruction.Flag(flag) is { } text && Nanoseconds(flag, text) is > 0 and var duration)
                check[field] = duration;
        }

        if (instruction.Flag("retries") is not { } written)
            return check;
        if (!int.TryParse(written, NumberStyles.None, CultureInfo.InvariantCulture, out var retries))
            throw new InstructionException($"--retries={written} is not a whole number");
        if (retries > 0)
            check["Retries"] = retries;
        return check;
    }

    // Go's time.ParseDuration.
    static long Nanoseconds(string flag, string text)
    {
        var match = DurationPattern().Match(text);
        var total = match
            .Groups["number"]
            .Captures.Zip(match.Groups["unit"].Captures)
            .Sum(part =>
                double.Parse(part.First.ValueSpan, CultureInfo.InvariantCulture)
                * part.Second.Value switch
                {
                    "h" => 3600e9,
                    "m" => 60e9,
                    "s" => 1e9,
                    "ms" => 1e6,
                    "ns" => 1,
                    _ => 1e3,
                }
            );
        return match.Success && total is 0 or (>= 1e6 and < long.MaxValue)
            ? (long)Math.Round(total)
            : throw new InstructionException(
                $"--{flag}={text} is not a duration of at least 1ms, such as 30s or 1m30s"
            );
    }

    // Docker accepts and drops a host part, as in 8080:80.
    [GeneratedRegex(
        @"\A([0-9a-f.:\[\]-]*:)?(?<first>[0-9]{1,5})(-(?<last>[0-9]{1,5}))?(/(?<protocol>tcp|udp|sctp)?)?\z",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex PortPattern();

    [GeneratedRegex(
        @"\A([1-9]|[1-5][0-9]|6[0-4]|(SIG)?(ABRT|ALRM|BUS|CHLD|CLD|CONT|FPE|HUP|ILL|INT|IO|IOT|KILL|PIPE|POLL|PROF|PWR"
            + @"|QUIT|SEGV|STKFLT|STOP|SYS|TERM|TRAP|TSTP|TTIN|TTOU|URG|USR1|USR2|VTALRM|WINCH|XCPU|XFSZ"
            + @"|RTMIN(\+([1-9]|1[0-5]))?|RTMAX(-([1-9]|1[0-4]))?))\z",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex SignalPattern();

    [GeneratedRegex(@"\A(0|((?<number>[0-9]+(\.[0-9]*)?|\.[0-9]+)(?<unit>ns|us|µs|ms|s|m|h))+)\z")]
    private static partial Regex DurationPattern();
}
