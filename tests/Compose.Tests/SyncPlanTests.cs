using Orchestrator.Compose.Sync;

namespace Orchestrator.Compose.Tests;

/// <summary>A tree is written as <c>path=version</c>, and a directory without a version.</summary>
public sealed class SyncPlanTests
{
    [Theory]
    [InlineData("", "d d/a=1", "", "+d +d/a")]
    [InlineData("", "a=1 b=1", "a=1", "+b")] // an interrupted copy
    [InlineData("", "a=1", "a=2", "!a")]
    [InlineData("a=1 b=1", "a=2 b=1", "a=1 b=3 c=1", "+a")]
    [InlineData("a=1 b=1", "a=2 b=2", "a=3 b=1", "+b !a")]
    [InlineData("a=1", "a=1'", "a=3", "")] // the same content with another time
    [InlineData("a=1", "a=1", "", "")]
    [InlineData("a=1", "a=2", "", "!a")]
    [InlineData("d", "d d/a=1", "", "!d/a")]
    [InlineData("d d/a=1", "", "d d/a=1", "-d/a -d")]
    [InlineData("d d/a=1", "", "d d/a=1 d/b=1", "!d")]
    [InlineData("a=1", "a a/b=1", "a=1", "-a +a +a/b")]
    [InlineData("d d/PG_VERSION=1 d/a=1", "d d/PG_VERSION=1 d/a=2", "d d/PG_VERSION=1 d/a=1 d/b=1", "!d")]
    [InlineData("a=1", "a=2", "a=1 a-wal=1", "!a")]
    public void Only_edits_of_what_the_service_has_not_written_are_carried_over(
        string last,
        string local,
        string remote,
        string expected
    ) => Assert.Equal(expected, Plan(last, local, remote));

    [Fact]
    public void Overwriting_replaces_a_database_whole_and_leaves_other_writes() =>
        Assert.Equal("-a-wal +a", Plan("a=1 b=1", "a=2 b=1", "a=1 a-wal=1 b=2 c=1", overwrite: true));

    [Fact]
    public void Another_checkout_deletes_nothing() =>
        Assert.Equal("", Plan("a=1", "", "a=1", "other", overwrite: true));

    static string Plan(string last, string local, string remote, string checkout = "first", bool overwrite = false)
    {
        var index = Tree(last).ToDictionary(each => each.Key, each => new SyncedFile(each.Value, each.Value, "first"));
        var plan = SyncPlan.Of(
            Tree(local),
            Tree(remote),
            index,
            path => Tree(local)[path].TrimEnd('\''),
            checkout,
            overwrite
        );
        return string.Join(
            ' ',
            plan.Remove.Select(path => $"-{path}")
                .Concat(plan.Copy.Select(path => $"+{path}"))
                .Concat(plan.Conflicts.Select(path => $"!{path}"))
        );
    }

    static Dictionary<string, string> Tree(string text) =>
        text.Split(' ')
            .Union([""])
            .Select(each => each.Split('='))
            .ToDictionary(parts => parts[0], parts => parts.ElementAtOrDefault(1) ?? SyncPlan.Directory);
}
