using System.CommandLine;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Daemon.Commands;

namespace Orchestrator.Compatibility;

/// <summary>Scripts written for a release still parse. Only names are compared, never help texts.</summary>
public sealed class CommandLineTests
{
    /// <summary>Follows a flag in commands.txt that takes any value.</summary>
    const string AnyValue = "VALUE";

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public void Every_command_alias_and_flag_still_exists(string name)
    {
        var release = new Release(name);
        Dictionary<string, Command> programs = new()
        {
            ["orch"] = Cli.CommandLine.Create(),
            ["orchd"] = CommandTree.Create(),
        };

        var problems =
            from line in release.Lines("commands.txt")
            let words = line.Split(' ')
            let problem = ProblemOf(programs[words[0]], words[1..])
            where problem is not null
            select $"{line}: {problem}";

        release.AssertNoProblems("commands or flags are gone.", problems);
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public void Every_kind_keeps_its_API_version_plural_and_short_names(string name)
    {
        var release = new Release(name);

        var problems =
            from line in release.Lines("kinds.txt")
            let words = line.Split(' ')
            where words[0] != Model.Meta.Record.KindName // internal: no API has ever served it
            from word in words[2..].Prepend(words[0])
            let kind = BuiltInResources.Registry.FindByWord(word)
            where kind is null || (kind.Kind, kind.ApiVersion) != (words[0], words[1])
            select $"{word} no longer means {words[0]} of {words[1]}";

        release.AssertNoProblems("names of kinds have changed.", problems);
    }

    /// <param name="words">Subcommands, then perhaps a flag, then perhaps its value.</param>
    static string? ProblemOf(Command root, string[] words)
    {
        var path = words.TakeWhile(word => !word.StartsWith('-')).ToArray();
        var command = root;
        var options = root.Options.ToList();
        foreach (var word in path)
        {
            command = command.Subcommands.FirstOrDefault(each => each.Name == word || each.Aliases.Contains(word));
            if (command is null)
                return "no such command";
            options = [.. command.Options, .. options.Where(option => option.Recursive)];
        }

        if (words[path.Length..] is not [var flag, .. var value])
            return null;
        if (options.Find(each => each.Name == flag || each.Aliases.Contains(flag)) is not { } found)
            return "no such flag";
        return value switch
        {
            [] => found.Arity.MinimumNumberOfValues > 0 ? "the flag now needs a value" : null,
            _ when found.Arity.MaximumNumberOfValues == 0 || found.ValueType == typeof(bool) =>
                "the flag takes no value",
            [AnyValue] => null,
            _ => root.Parse(words).GetResult(found)!.Errors.FirstOrDefault()?.Message,
        };
    }
}
