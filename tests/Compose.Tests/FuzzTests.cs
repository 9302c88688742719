using System.Text;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Text;
using Orchestrator.Testing;

namespace Orchestrator.Compose.Tests;

/// <summary>Damaged input gives errors with their place or valid manifests, and never an exception. ORCH_SEED repeats a run.</summary>
public sealed class FuzzTests
{
    static readonly string[] Pieces =
    [
        "$",
        "${",
        "}",
        "${A:-",
        "${A:?}",
        "$$",
        "'",
        "\"",
        "\\",
        ":",
        "::",
        "-",
        "=",
        ",",
        "/",
        "..",
        "~",
        "#",
        " ",
        "\n",
        "\r\n",
        "\t",
        "\0",
        "(",
        "`",
        "[",
        "]",
        "{",
        "é",
        "\ufeff",
        "😀",
        "0",
        "-1",
        "65536",
        "99999999999999999999",
        "1e400",
        "\"\\0\"",
        "\"\\ud800\"",
        "&a ",
        "*a",
        "<<: ",
        "---\n",
    ];

    static readonly string[] Values =
    [
        "",
        "null",
        "[]",
        "{}",
        "\"\"",
        "[\"\"]",
        "[[]]",
        "[{}]",
        "[null]",
        "{a: null}",
        "{\"\": \"\"}",
        "true",
        "0",
        "-1",
        "2147483647",
        "1.5",
        "host",
        "web",
        "\":\"",
        "\"/\"",
        "[\"a:b\"]",
        "[\"=\"]",
        "!reset null",
        "!reset {}",
        "!override []",
        "!override {}",
        "[!reset a]",
        "\"${X?}\"",
        "[\"${X?}\"]",
        "999999h",
    ];

    public static TheoryData<string> Projects => [.. TestProject.Names];

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_damaged_project_is_rejected_or_converted(string name)
    {
        using TestProject project = new(TestProject.TextOf(name));
        var files = Directory
            .GetFiles(project.Directory, "*", SearchOption.AllDirectories)
            .Where(file => Path.GetExtension(file) is ".yaml" or ".env")
            .Order(StringComparer.Ordinal)
            .ToList();
        Random random = new(Cases.Seed);
        for (var round = 0; round < Cases.Or(150, 3000); round++)
        {
            var file =
                random.Next(2) == 0 ? Path.Combine(project.Directory, "compose.yaml") : files[random.Next(files.Count)];
            var original = File.ReadAllText(file);
            var damaged = Enumerable.Range(0, random.Next(1, 3)).Aggregate(original, (text, _) => Damage(text, random));
            File.WriteAllBytes(file, Encoding.UTF8.GetBytes(damaged));

            var failure = Record.Exception(() => Check(project, random.Next(2) == 0 ? null : new([], [], true)));

            Assert.True(failure is null, $"ORCH_SEED={Cases.Seed}: {file}\n{damaged}\n{failure}");
            File.WriteAllText(file, original);
        }
    }

    [Fact]
    public void The_small_grammars_take_any_text()
    {
        Random random = new(Cases.Seed);
        for (var round = 0; round < Cases.Or(20_000, 500_000); round++)
        {
            var text = string.Concat(random.GetItems([.. Pieces, "A", "1", "80", "s", "m"], random.Next(8)));
            Diagnostics diagnostics = new();
            Interpolation interpolation = new(diagnostics);

            var failure = Record.Exception(() =>
            {
                Assert.Equal(interpolation.Expand(text, _ => null, default, "") is null, diagnostics.HasErrors);
                Assert.Equal(
                    text,
                    interpolation.Expand(text.Replace("$", "$$", StringComparison.Ordinal), _ => null, default, "")
                );
                new EnvFile(".env", text, _ => null, [], interpolation, diagnostics).Read(isRaw: round % 4 == 0);
                Assert.All(PortSyntax.Parse(text).Ports, port => Assert.InRange(port.Target, 1, ushort.MaxValue));
                Assert.Equal(
                    [text],
                    ShellWords.Split($"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'")?.Words
                );
                _ = (ShellWords.Split(text), Units.Bytes(text));
                if (Units.Seconds(text) is { } seconds)
                    Assert.Equal(seconds, Units.Seconds(Units.DurationText(seconds)));
            });

            Assert.True(failure is null, $"ORCH_SEED={Cases.Seed}: {text}\n{failure}");
        }
    }

    static void Check(TestProject project, ClusterFacts? cluster)
    {
        var result = project.Convert(cluster: cluster);
        Assert.All(result.Project.Diagnostics.Errors, error => Assert.True(error.Place.Line > 0, $"{error}"));
        if (result.Errors.Count > 0)
            return;
        Assert.NotEmpty(YamlWriter.Write(result.Project.ToJson()));
        foreach (
            var each in result.Converted.Objects.Where(each => ProjectChanges.PodSpecOf(each.Resource) is not null)
        )
            Assert.Empty(ManifestReader.Read([new("printed.yaml", YamlWriter.Write(each.Written))]).Problems);
    }

    static string Damage(string text, Random random)
    {
        var at = random.Next(text.Length + 1);
        var end = text.IndexOf('\n', at) is >= 0 and var found ? found : text.Length;
        var colon = text.IndexOf(": ", at, end - at, StringComparison.Ordinal);
        var valueEnd =
            colon >= 0
            && text.ElementAtOrDefault(colon + 2) is not ('[' or '{')
            && text.IndexOfAny([',', '}'], colon, end - colon) is >= 0 and var inner
                ? inner
                : end;
        return random.Next(6) switch
        {
            0 => text.Remove(at, Math.Min(random.Next(1, 12), text.Length - at)),
            1 or 2 => text.Insert(at, Pieces[random.Next(Pieces.Length)]),
            _ when colon >= 0 => $"{text[..colon]}: {Values[random.Next(Values.Length)]}{text[valueEnd..]}",
            _ => text.Remove(at, end - at),
        };
    }
}
