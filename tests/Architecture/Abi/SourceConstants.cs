using System.Text.RegularExpressions;
using Orchestrator.Testing;

namespace Orchestrator.Architecture.Abi;

/// <summary>
/// Pairs a file's numbers with C expressions, as constants.txt describes. It reads the source, because the constants
/// inside methods are not in an assembly's metadata.
/// </summary>
sealed partial class SourceConstants(CHeaders headers)
{
    readonly ILookup<string, string> _macros = headers
        .Names(@"\b(SYS_\w+|[A-Z][A-Z0-9_]+)\b")
        .ToLookup(WithoutUnderscores, StringComparer.OrdinalIgnoreCase);

    public IEnumerable<(string Label, string Condition)> Checks(string file, string[] entries)
    {
        var source = Comment().Replace(File.ReadAllText(RepoRoot.Below("src", file)), "");
        var listed = entries
            .Except(["all"])
            .Select(entry => entry.Split(" = ", 2))
            .ToDictionary(pair => pair[0], pair => pair[1]);
        var constants = Declared(source).ToList();
        constants.AddRange(
            listed
                .Keys.Where(key => char.IsDigit(key[0]) && Regex.IsMatch(source, $@"\b{key}\b"))
                .Select(literal => ("", literal, literal))
        );
        foreach (
            var stale in listed.Keys.Except(constants.SelectMany(each => (string[])[each.Enum, each.Enum + each.Name]))
        )
            yield return ($"{file} has no {stale}; update constants.txt", "0");
        foreach (var (type, name, value) in constants)
        {
            var expression = listed.GetValueOrDefault(type + name)
                ?? _macros[WithoutUnderscores(listed.GetValueOrDefault(type, type.TrimEnd('.')) + name)]
                    .FirstOrDefault();
            if (expression is not (null or "-"))
                yield return ($"{file} {type}{name}", $"(long long)({value}) == (long long)({expression})");
            else if (expression is null && entries.Contains("all"))
                yield return ($"{file} {type}{name} needs its C name, or an entry in constants.txt", "0");
        }
    }

    static IEnumerable<(string Enum, string Name, string Value)> Declared(string source) =>
        from declaration in Declaration().Matches(source)
        let type = declaration.Groups["enum"]
        from member in Number().Matches(declaration.Value)
        select (
            type.Success ? type.Value + "." : "",
            member.Groups[1].Value,
            WithoutUnderscores(member.Groups[2].Value)
        );

    static string WithoutUnderscores(string text) => text.Replace("_", "", StringComparison.Ordinal);

    [GeneratedRegex("//.*")]
    private static partial Regex Comment();

    [GeneratedRegex(@"\bconst (?!string)[^;]+;|\benum (?<enum>\w+)[^}]+")]
    private static partial Regex Declaration();

    [GeneratedRegex(@"(\w+) = ([-(]?\d[^,;]*)")]
    private static partial Regex Number();
}
