using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Deploy;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>The risks of a release that the command line accepts. Each is named, so that no script accepts all.</summary>
sealed record Consent(IReadOnlyList<string> Allowed)
{
    /// <summary>The command itself is about variables.</summary>
    public bool ChangesVariables { get; init; }

    public static Option<string[]> Option() =>
        new("--allow")
        {
            Description = "accept a risk that stopped the release, such as data:uploads; may be repeated",
        };

    /// <exception cref="CliException">One is invalid.</exception>
    public static Consent Of(string[]? allowed) =>
        allowed?.FirstOrDefault(each => each.Split(':', 2) is not [var kind, [_, ..]] || !Risk.Kinds.Contains(kind))
            is { } invalid
            ? throw new CliException(
                $"--allow takes KIND:NAME as the error printed it, and not \"{invalid}\"; the kinds are {string.Join(", ", Risk.Kinds)}"
            )
            : new(allowed ?? []);

    /// <summary>Prints the risks that are not accepted.</summary>
    public bool Covers(IEnumerable<Risk> risks)
    {
        var open = risks
            .Where(each => !Allowed.Contains(each.Consent) && !(ChangesVariables && each.Kind == Risk.Variable))
            .ToList();
        foreach (var risk in open)
            Console.Error.WriteLine($"error: {TerminalText.Line(risk.Message)}");
        if (open.Count > 0)
            Console.Error.WriteLine(
                $"Nothing was changed. If you mean this, add {TerminalText.Line(string.Join(' ', open.Select(each => $"--allow {Quoted(each.Consent)}")))}"
            );
        return open.Count == 0;
    }

    static string Quoted(string word) =>
        word.All(each => char.IsAsciiLetterOrDigit(each) || each is ':' or '.' or '/' or '-' or '_')
            ? word
            : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
