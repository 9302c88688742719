using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Orchestrator.Cli.Commands;
using Orchestrator.Cli.Commands.Changes;
using Orchestrator.Cli.Commands.Setup;
using Orchestrator.Cli.Output;
using Orchestrator.Manifests.Checking;

namespace Orchestrator.Cli;

/// <summary>All of orch's verbs, and what is said of a line that makes no sense: what is wrong, the likely word, where to read more.</summary>
static class CommandLine
{
    public static RootCommand Create() => Create(new SharedOptions());

    static RootCommand Create(SharedOptions shared)
    {
        var root = new RootCommand("Manage the cluster: apply manifests, inspect and delete objects, read logs.");
        foreach (var command in CommandGroups.Create(shared).SelectMany(group => group.Commands)) root.Add(command);
        shared.AddTo(root);
        root.Options.OfType<HelpOption>().Single().Action = new HelpExamples();
        root.Options.OfType<VersionOption>().Single().Action = new VersionCommand.PrintVersion();
        return root;
    }

    public static Task<int> RunAsync(string[] words) => Failures.Guarded(() => ParsedAsync(words));

    static async Task<int> ParsedAsync(string[] words)
    {
        var shared = new SharedOptions();
        var parsed = Create(shared).Parse(DryRun.Plain(CliModules.All.Aggregate(words, (line, module) => module.Rewrite(line))));
        Connection.KindDiscovery.Use(() => shared.Connect(parsed));
        if (parsed.Errors.Count == 0 && StrayOption(parsed) is null)
        {
            var exit = await Failures.Guarded(() => InvokeAsync(parsed));
            foreach (var module in Failures.HasMissed ? CliModules.All : []) await module.ExplainMissAsync(shared, parsed);
            return exit;
        }

        if (parsed.UnmatchedTokens.Count == 0 && IsGroup(parsed.CommandResult.Command)) return new HelpExamples().Invoke(parsed);
        await Console.Error.WriteLineAsync($"error: {Explanation(parsed)}\nRun '{NameOf(parsed.CommandResult.Command)} --help' for usage.");
        return TellsDifferences(parsed) ? DiffStatus.Failed : 1;
    }

    static Task<int> InvokeAsync(ParseResult parsed)
    {
        var configuration = new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null };
        return parsed.Action is AsynchronousCommandLineAction
            ? Connection.Interruption.RunAsync(token => parsed.InvokeAsync(configuration, token))
            : parsed.InvokeAsync(configuration);
    }

    // Whose 1 says that something differs.
    static bool TellsDifferences(ParseResult parsed) => parsed.Tokens.Any(token => token.Value == "--exit-code" || (token.Value is "-f" or "--filename" && parsed.CommandResult.Command.Name == "diff"));

    static string Explanation(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        var word = StrayOption(parsed) ?? (parsed.UnmatchedTokens.Count > 0 ? parsed.UnmatchedTokens[0] : null);
        if (word is null) return InWords(parsed.Errors[0].Message);
        if (word.StartsWith('-'))
        {
            var options = Line(command).SelectMany(each => each.Options.Where(option => each == command || option.Recursive)).SelectMany(option => option.Aliases.Append(option.Name));
            return $"{NameOf(command)} has no option {word}{Likely(word, options.Where(name => name.StartsWith("--", StringComparison.Ordinal)))}";
        }

        if (IsGroup(command)) return $"{NameOf(command)} has no command {word}{KubectlVerbs.Hint(NameOf(command), word) ?? Likely(word, command.Subcommands.Select(each => each.Name))}";
        return $"{NameOf(command)} does not take {word} here{(command.Options.Any(option => option.Name == "--filename") ? "; manifests are named with -f" : "")}";
    }

    /// <summary>An option that is not there and that the library took for the name of an object. What stands after <c>--</c> is none.</summary>
    static string? StrayOption(ParseResult parsed) => parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash)
        .Where(token => token.Type == TokenType.Argument).Select(token => token.Value)
        .FirstOrDefault(word => word.Length > 1 && word[0] == '-' && parsed.CommandResult.Children.OfType<ArgumentResult>().Any(argument => argument.Tokens.Any(token => token.Value == word)));

    static string InWords(string message) => string.Join(' ', message.Split(['\n', '\r', '\t'], StringSplitOptions.RemoveEmptyEntries))
        .Replace("as expected type 'System.Int32'", "as a whole number", StringComparison.Ordinal)
        .Replace("as expected type 'System.Nullable`1[System.Int32]'", "as a whole number", StringComparison.Ordinal)
        .Replace("as expected type 'System.Nullable`1[System.Int64]'", "as a whole number", StringComparison.Ordinal);

    static string Likely(string word, IEnumerable<string> names) => Spelling.Nearest(word, names) is { } near ? $"; did you mean {near}?" : "";

    static bool IsGroup(Command command) => command.Subcommands.Count > 0;

    public static string NameOf(Command command) => string.Join(' ', Line(command).Reverse().Select(each => each is RootCommand ? "orch" : each.Name));

    /// <summary>The command, its parent, and so on up to orch itself.</summary>
    static IEnumerable<Command> Line(Command command)
    {
        for (var each = command; each is not null; each = each.Parents.OfType<Command>().FirstOrDefault()) yield return each;
    }
}
