using System.CommandLine;
using Orchestrator.Cli.Connection;

namespace Orchestrator.Cli.Commands;

/// <summary>
/// The option --dry-run of every command that has it. kubectl's has a value, or none, and only behind an equal sign: <c>drain --dry-run n1</c> names a node. The library reads only options that are
/// true or false in this way, so the values are said to it as these.
/// </summary>
static class DryRun
{
    const string Name = "--dry-run";

    public static Option<bool> Option(string description) => new(Name) { Description = $"{description}; =client and =server mean the same, =none turns it off" };

    /// <summary>The words of a command line as the library understands them. What stands after <c>--</c> is somebody else's.</summary>
    /// <exception cref="CliException">The value is none of kubectl's.</exception>
    public static string[] Plain(string[] words)
    {
        var own = Array.IndexOf(words, "--") is var end and >= 0 ? end : words.Length;
        return [.. words.Select((word, i) => i < own && word.StartsWith($"{Name}=", StringComparison.Ordinal) ? $"{Name}={Of(word[(Name.Length + 1)..])}" : word)];
    }

    static string Of(string value) => value switch
    {
        "client" or "server" or "true" => "true",
        "none" or "false" => "false",
        _ => throw new CliException($"{Name} must be none, client or server, not {value}"),
    };
}
