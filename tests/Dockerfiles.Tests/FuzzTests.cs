using System.Text.RegularExpressions;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Dockerfiles.Planning;
using Orchestrator.Testing;

namespace Orchestrator.Dockerfiles.Tests;

public sealed class FuzzTests
{
    static readonly string[] Pieces =
    [
        .. "\\\n\r\t \"'`$#=,:/.*?[]{}<>-!%+0\0\uD800\u00A0é".Select(letter => $"{letter}"),
        .. "\\\n|${|${A/|${A##|:-|<<|<<-A\n|\nA\n|--|--from=|--mount=type=|--chmod=".Split('|'),
        .. "../|/./|**|\\u|\\ud800|99999999999|ONBUILD |FROM |\nARG |\nENV | AS ".Split('|'),
    ];

    [Fact]
    public void A_mutated_Dockerfile_is_planned_or_has_problems_with_lines()
    {
        var samples = Directory
            .GetFiles(RepoRoot.Below("tests", "Cluster", "Builds"), "*.Dockerfile", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .Select(File.ReadAllText)
            .ToArray();
        var planned = 0;
        ForEachCase(random =>
        {
            var text = samples[random.Next(samples.Length)];
            for (var changes = random.Next(1, 5); changes > 0; changes--)
            {
                var at = random.Next(text.Length);
                text = text.Remove(at, Math.Min(text.Length - at - 1, random.Next(3) * random.Next(8)))
                    .Insert(at, string.Concat(random.GetItems(Pieces, random.Next(3))));
            }

            var result = Given.Plan(text, new BuildSettings("amd64"));
            planned += result is PlanResult.Planned ? 1 : 0;
            Assert.All((result as PlanResult.Invalid)?.Problems ?? [], problem =>
                Assert.InRange(problem.Line, 1, text.Split('\n').Length)
            );
        });
        Assert.NotEqual(0, planned);
    }

    [Fact]
    public void Any_ignore_file_is_read_and_no_pruned_directory_hides_a_file_that_it_keeps() =>
        ForEachCase(random =>
        {
            var text = string.Concat(
                random.GetItems<string>(
                    [
                        .. Pieces,
                        .. Enumerable.Repeat<string[]>(["a", "b", "/", "*", "\n", "\n!"], 20).SelectMany(each => each),
                    ],
                    random.Next(16)
                )
            );
            var (filter, problems) = PathFilter.ParseIgnoreFile(text);
            Assert.All(problems, problem =>
                Assert.InRange(problem.Line, 1, text.ReplaceLineEndings("\n").Split('\n').Length)
            );
            var directory = RandomPath(random);
            if (filter.Excludes(directory) && !filter.Excludes($"{directory}/{RandomPath(random)}"))
                Assert.True(filter.HasExceptionsBelow(directory));
        });

    [Fact]
    public void A_pattern_matches_what_the_equivalent_regular_expression_does() =>
        ForEachCase(random =>
        {
            (string Glob, string Regex)[] kinds =
            [
                ("a", "a"),
                ("b", "b"),
                ("/a", "/a"),
                ("?", "[^/]"),
                ("b*", "b[^/]*"),
                ("[^a]", "[^a/]"),
                ("/**/b", "/(.*/)?b"),
            ];
            var parts = random.GetItems(kinds, random.Next(1, 5));
            var path = "a" + RandomPath(random);
            Assert.Equal(
                Regex.IsMatch(path, $"^a{string.Concat(parts.Select(part => part.Regex))}($|/)"),
                PathFilter.ParseIgnoreFile("a" + string.Concat(parts.Select(part => part.Glob))).Filter.Excludes(path)
            );
        });

    static string RandomPath(Random random) =>
        string.Join('/', random.GetItems<string>(["a", "b", "ab", "ba"], random.Next(1, 4)));

    static void ForEachCase(Action<Random> check)
    {
        Random random = new(Cases.Seed);
        for (var (index, count) = (0, Cases.Or(3000, 200_000)); index < count; index++)
        {
            var failure = Record.Exception(() => check(random));
            Assert.True(failure is null, $"case {index} of ORCH_SEED={Cases.Seed}: {failure}");
        }
    }
}
