using System.Text;
using System.Text.RegularExpressions;
using Orchestrator.Testing;

namespace Orchestrator.Compose.Tests;

public sealed class GrowthTests(Xunit.Abstractions.ITestOutputHelper output) : IDisposable
{
    /// <summary>Valid values, where a name or an empty mapping is none, by the end of their path.</summary>
    static readonly (string Suffix, string Sample)[] Samples =
    [
        (".services[]", "{'image':'a'}"),
        ("].ports[]", "{'target':#,'published':'1#'}"),
        ("].volumes[]", "{'type':'volume','target':'/a#'}"),
        ("].secrets[]", "{'source':'a1','target':'a#'}"),
        ("].configs[]", "{'source':'a1','target':'/a#'}"),
        ("$.secrets[]", "{'environment':'FROM_SHELL'}"),
        ("$.configs[]", "{'content':'a'}"),
        (".env_file[]", "{'path':'a1'}"),
        (".label_file[]", "'a1'"),
        (".tmpfs[]", "'/a#'"),
        (".extra_hosts[]", "'2001:db8::#'"),
        (".constraints[]", "'node.labels.a#==a'"),
        (".test[]", "'CMD'"),
    ];

    /// <summary>The schema is made of functions, so its keys are found by trying every word of its source.</summary>
    static readonly string[] Words =
    [
        .. Regex
            .Matches(
                File.ReadAllText(RepoRoot.Below("src", "Features", "Compose", "Logic", "Loading", "Schema.cs")),
                "\\(\\s*\"([a-z0-9_ ]+)\","
            )
            .SelectMany(match => match.Groups[1].Value.Split(' '))
            .Distinct(),
    ];

    readonly TestProject _project = new("-- a1 --\nA=b\n");

    public void Dispose() => _project.Dispose();

    [Fact]
    public void Allocations_grow_linearly_with_each_list_map_and_string()
    {
        var root = Discover("$", "", value => value) with
        {
            Sample =
                "{'services':{'a1':{'image':'a'}},'secrets':{'a1':{'environment':'FROM_SHELL'}},'configs':{'a1':{'content':'a'}}}",
        };
        Growth growth = new(root, Convert);

        growth.Run(pairs: Cases.Or(20, 2000));
        growth.Run("$.services", "$.services[].networks[].aliases");

        output.WriteLine($"{growth.Accepted} accepted; refused:\n{string.Join('\n', growth.Refusals)}");
        Assert.True(growth.Failures.Count == 0, string.Join('\n', growth.Failures));
        Assert.Contains(root.All(), part =>
            part is { Path: "$.services[].deploy.placement.constraints", Kind: PartKind.List }
        );
        Assert.True(growth.Accepted > growth.Refusals.Count);
    }

    [Theory]
    [InlineData(5000, "extends: s@", "1,000 services")]
    [InlineData(20_000, "depends_on: [s@]", "1,000 services")]
    [InlineData(900, "ports: [1000-2000, 3000-4000, 5000-6000, 7000-8000, 9000-10000]", "8,192 ports")]
    [InlineData(900, "extends: s@, environment: {A@: a}", "more than")]
    [InlineData(900, "extends: large", "characters from extends")]
    [InlineData(900, "env_file: large.env", "characters from extends")]
    [InlineData(900, "depends_on: [s@]", null)]
    public void What_a_project_expands_to_is_bounded(int services, string keys, string? refusal)
    {
        var large = new string('a', 100_000);
        _project.Write("large.env", $"A={large}");
        StringBuilder text = new($"services:\n  s0: {{image: a}}\n  large: {{image: a, command: [{large}]}}\n");
        text.AppendJoin(
            '\n',
            Enumerable.Range(1, services).Select(i => $"  s{i}: {{image: a, {keys.Replace("@", $"{i - 1}")}}}")
        );

        var before = GC.GetAllocatedBytesForCurrentThread();
        var error = Convert($"{text}");

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 500 << 20);
        Assert.Equal(refusal is null, error is null);
        Assert.Contains(refusal ?? "", error ?? "");
    }

    [Theory]
    [InlineData("links")]
    [InlineData("volumes_from")]
    public void Implied_dependencies_are_added_in_linear_space(string key)
    {
        var names = string.Join(", ", Enumerable.Range(1, 10_000).Select(i => $"s{i}"));

        var before = GC.GetAllocatedBytesForCurrentThread();
        var error = Convert($"services:\n  a: {{image: a}}\n  b: {{image: a, profiles: [unused], {key}: [{names}]}}");

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100 << 20);
        Assert.Null(error);
    }

    string? Convert(string document)
    {
        _project.Write("compose.yaml", document);
        return _project.Convert().Errors is [var first, ..] ? first : null;
    }

    /// <param name="at">The path as errors have it.</param>
    /// <param name="embed">Makes a document with a value at that path.</param>
    Part Discover(string path, string at, Func<string, string> embed)
    {
        var sample = Array.Find(Samples, each => path.EndsWith(each.Suffix, StringComparison.Ordinal)).Sample;
        if (Unknown(["a1"]).Any())
            return new(
                path,
                PartKind.Fields,
                sample ?? "{}",
                [
                    .. Words
                        .Except(Words.Chunk(50).SelectMany(Unknown))
                        .Select(key => Discover($"{path}.{key}", Below(key), value => embed($"{{{key}: {value}}}"))),
                ]
            );
        var (isMap, isList, isText) = (Takes("{a1: a}"), Takes("[a]"), Takes("a"));
        if (isMap && !isText)
            return new(
                path,
                PartKind.Map,
                "{}",
                [Discover(path + "[]", Below("a1"), value => embed($"{{a1: {value}}}"))]
            );
        if (isList && !isMap)
            return new(path, PartKind.List, "[]", [Discover(path + "[]", at + "[0]", value => embed($"[{value}]"))]);
        return new(path, isText ? PartKind.Text : PartKind.Other, sample ?? "'a#'", []);

        string Below(string key) => $"{at}.{key}".TrimStart('.');

        bool Takes(string value) =>
            !Errors(value)
                .Any(error => error.Path == at && error.Message.StartsWith("expected", StringComparison.Ordinal));

        IEnumerable<string> Unknown(string[] keys) =>
            keys.IntersectBy(
                Errors($"{{{string.Join(", ", keys.Select(key => $"{key}: null"))}}}")
                    .Where(error => error.Message.StartsWith("unknown key", StringComparison.Ordinal))
                    .Select(error => error.Path),
                Below
            );

        IReadOnlyList<Manifests.Problem> Errors(string value)
        {
            _project.Write("compose.yaml", embed(value));
            return _project.Load().Diagnostics.Errors;
        }
    }
}
