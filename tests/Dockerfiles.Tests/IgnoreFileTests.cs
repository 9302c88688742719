using Orchestrator.Dockerfiles.Paths;

namespace Orchestrator.Dockerfiles.Tests;

public sealed class IgnoreFileTests
{
    [Theory]
    [InlineData("*.md", "a.md a.md/b", "d/a.md amd")]
    [InlineData("*/temp*", "d/temp.txt d/temp/a", "temp d/e/temp")]
    [InlineData("temp?", "tempa", "temp temp/a")]
    [InlineData("**/*.go", "a.go d/e/a.go", "ago")]
    [InlineData("**/node_modules", "node_modules/a d/node_modules", "my_node_modules")]
    [InlineData("**.log", "a.log d/a.log", "alog")]
    [InlineData("d/**", "d/a d/e/a", "d da")]
    [InlineData("a/**/b", "a/b a/x/y/b", "a/xb")]
    [InlineData("/d/\n./e/../f", "d d/a f", "e x/d")]
    [InlineData("*.md\n!README*.md\nREADME-secret.md", "a.md README-secret.md", "README.md")]
    [InlineData("*\n! src", "a d/a", "src src/a")]
    [InlineData("[a-c]x\n[^0-9]y\n\\*z", "bx ay *z", "dx 1y az")]
    [InlineData("\uFEFFa\r\n  b  \r\n#c\r\n\r\n.\n../d", "a b", "#c c d")]
    public void Patterns_match_as_in_Docker(string text, string excluded, string kept)
    {
        var (filter, problems) = PathFilter.ParseIgnoreFile(text);
        Assert.Empty(problems);
        Assert.Equal(excluded, string.Join(' ', $"{excluded} {kept}".Split(' ').Where(filter.Excludes)));
    }

    [Fact]
    public void Bad_patterns_are_named_with_their_lines() =>
        Assert.Equal(
            [2, 3, 5],
            PathFilter.ParseIgnoreFile("a\n[b\n!\nc\nd\\").Problems.Select(problem => problem.Line)
        );

    [Fact]
    public void An_excluded_directory_is_searched_only_if_an_exception_can_match_in_it()
    {
        var (filter, _) = PathFilter.ParseIgnoreFile("*\n!src/*/keep");
        Assert.Equal(
            ["src", "src/a"],
            ((string[])["src", "src/a", "src/a/b", "other"]).Where(filter.HasExceptionsBelow)
        );
    }

    [Fact]
    public void A_pattern_that_would_make_backtracking_run_for_ever_is_matched() =>
        Assert.False(
            PathFilter
                .ParseIgnoreFile(string.Concat(Enumerable.Repeat("*a", 100)) + "b")
                .Filter.Excludes(new string('a', 250))
        );
}
