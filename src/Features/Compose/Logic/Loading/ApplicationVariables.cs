using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Orchestrator.Compose.Files;
using Orchestrator.Compose.Syntax;
using Variables = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Orchestrator.Compose.Loading;

/// <summary>The private values of a deployed application, in place of its env files. Its JSON is a stored format.</summary>
public sealed record ApplicationVariables
{
    public const string DotEnv = ".env";

    /// <summary>Holds the variables of <c>--env-file</c>, since services may read a different <c>.env</c>.</summary>
    public const string EnvFileFlag = "--env-file";

    /// <summary>Holds what the Compose file took from the shell of a deploy.</summary>
    public const string Shell = "(shell)";

    /// <summary>Of a file that is imported.</summary>
    public const int MaxFileBytes = 500 << 10;

    /// <summary>By the env file that they stand for, relative to the project.</summary>
    public ImmutableSortedDictionary<string, Variables> Files { get; set; } =
        ImmutableSortedDictionary<string, Variables>.Empty;

    /// <summary>The files of the Compose file's <c>secrets</c>, in base64.</summary>
    public Variables SecretFiles { get; set; } = Variables.Empty;

    /// <summary>The one of <see cref="Files"/> that fills in the Compose file.</summary>
    [JsonIgnore]
    public string Main => Files.ContainsKey(EnvFileFlag) ? EnvFileFlag : DotEnv;

    [JsonIgnore]
    public IEnumerable<(string File, string Name, string Value)> All =>
        Files.SelectMany(file => file.Value, (file, each) => (file.Key, each.Key, each.Value));

    public static bool IsName(string name) =>
        name is [not ((>= '0' and <= '9') or '-' or '.'), ..]
        && name.All(each => char.IsAsciiLetterOrDigit(each) || each is '_' or '.' or '-');

    /// <summary>Reads an env file, whose values may refer to each other and to these.</summary>
    public Dictionary<string, string> Parse(string path, byte[] content, Diagnostics diagnostics)
    {
        Dictionary<string, string> values = [];
        new EnvFile(path, ProjectFiles.Decode(content), Lookup, values, new(diagnostics), diagnostics).Read();
        return values;

        string? Lookup(string name) => values.GetValueOrDefault(name) ?? In(Main).GetValueOrDefault(name);
    }

    public Variables In(string file) => Files.GetValueOrDefault(file, Variables.Empty);

    public ApplicationVariables With(string file, IEnumerable<KeyValuePair<string, string>> values) =>
        this with
        {
            Files = Files.SetItem(file, In(file).SetItems(values)),
        };

    /// <summary>Changes a variable wherever it is. A new one goes to the Compose file, and to the only env file.</summary>
    /// <param name="file">Null to choose.</param>
    public ApplicationVariables Set(string name, string value, string? file = null)
    {
        var own = Files.Keys.Where(each => each != Shell).ToList();
        var holding = own.FindAll(each => Files[each].ContainsKey(name));
        if (holding.Count == 0 && own.Except([Main]).ToList() is [_] only && !In(Shell).ContainsKey(name))
            holding = [Main, .. only];
        else if (holding.Count == 0 || In(Shell).ContainsKey(name))
            holding.Add(Main);
        return (file is null ? holding : [file]).Aggregate(
            file is null || file == Main ? Unset(name, Shell) : this,
            (all, each) => all.With(each, [new(name, value)])
        );
    }

    /// <param name="file">Null for all.</param>
    public ApplicationVariables Unset(string name, string? file = null) =>
        this with
        {
            SecretFiles = SecretFiles.Remove(name),
            Files = Files.ToImmutableSortedDictionary(
                each => each.Key,
                each => file is null || file == each.Key ? each.Value.Remove(name) : each.Value
            ),
        };

    /// <summary>The variables and secret files that another set adds (+), lacks (-) or changes (~).</summary>
    public IEnumerable<(char Sign, string Name)> ChangesTo(ApplicationVariables other)
    {
        var (before, after) = (ByName(this), ByName(other));
        return from name in before.Concat(after).Select(each => each.Key).Distinct().Order(StringComparer.Ordinal)
            where !before[name].ToHashSet().SetEquals(after[name])
            select (
                !before.Contains(name) ? '+'
                : after.Contains(name) ? '~'
                : '-',
                name
            );

        static ILookup<string, (string, string)> ByName(ApplicationVariables variables) =>
            variables
                .All.Concat(variables.SecretFiles.Select(each => (File: "", Name: each.Key, each.Value)))
                .ToLookup(each => each.Name, each => (each.File, each.Value));
    }
}
