using Orchestrator.Compose.Sync;

namespace Orchestrator.Compose.Tests;

/// <summary>Going back in a claim. A tree is written as <c>path=version</c>, and a directory as its path.</summary>
public sealed class FileHistoryTests
{
    /// <summary>Release 1 has page=1, and release 3 has page=3 new new/a=3.</summary>
    static readonly FileHistory Three = new([
        Change(2, "page", "1", "2"),
        Change(3, "page", "2", "3"),
        Change(3, "new", null, SyncPlan.Directory),
        Change(3, "new/a", null, "3"),
    ]);

    [Theory]
    [InlineData(3, "page=3 new new/a=3", "", "", "")]
    [InlineData(2, "page=3 new new/a=3 upload=x", "page=2", "new/a new", "")]
    [InlineData(1, "page=3 new new/a=3", "page=1", "new/a new", "")]
    [InlineData(1, "page=edited new new/a=3", "", "new/a new", "page")]
    [InlineData(1, "page=3 new new/a=3 new/upload=x", "page=1", "", "new")]
    public void Only_what_no_service_has_changed_goes_back(
        int release,
        string claim,
        string copied,
        string removed,
        string kept
    )
    {
        var (plan, wanted) = Three.PlanBack(release, Index("page=3 new new/a=3"), Tree(claim));

        Assert.Equal(copied, string.Join(' ', plan.Copy.Select(path => $"{path}={wanted[path].Version}")));
        Assert.Equal((removed, kept), (string.Join(' ', plan.Remove), string.Join(' ', plan.Conflicts)));
    }

    [Fact]
    public void A_database_with_a_journal_stays()
    {
        FileHistory history = new([Change(2, "app.db", "1", "2")]);

        var (plan, _) = history.PlanBack(1, Index("app.db=2"), Tree("app.db=2 app.db-wal=x"));

        Assert.Equal((0, "app.db"), (plan.Copy.Count, Assert.Single(plan.Conflicts)));
    }

    [Fact]
    public void An_interrupted_copy_is_not_taken_for_a_services_change()
    {
        var (index, claim) = (Index("page=2"), Tree("page=3 new"));

        Three.Repair(index, claim);

        var (plan, _) = Three.PlanBack(2, index, claim);
        Assert.Equal(["page", "new"], plan.Copy.Concat(plan.Remove));
        Assert.Empty(plan.Conflicts);
    }

    [Fact]
    public void A_failed_release_leaves_no_trace_and_a_rollback_can_be_undone()
    {
        var failed = Three.With([Change(4, "page", "3", "4")]).With([Change(4, "page", "4", "3")]);
        var rolledBack = Three.With([Change(4, "page", "3", "1")]).Trimmed(Index("page=1"));

        Assert.Equal(Three.Changes, failed.Trimmed(Index("page=3")).Changes);
        Assert.Equal("3", rolledBack.After(3)["page"].Before?.Synced.Version);
    }

    [Fact]
    public void Ten_releases_are_kept()
    {
        FileHistory history = new([]);

        for (var release = 2; release <= 30; release++)
            history = history
                .With([Change(release, "page", $"{release - 1}", $"{release}")])
                .Trimmed(Index($"page={release}"));

        Assert.Equal((10, 20), (history.Changes.Count, history.Oldest));
        Assert.Equal("20", history.After(20)["page"].Before?.Synced.Version);
    }

    static FileChange Change(int release, string path, string? before, string? after) =>
        new(release, path, before is null ? null : new(new(before, before, "clone"), 0, 0, 0, 0, 0, ""), after);

    static Dictionary<string, string> Tree(string entries) =>
        entries
            .Split(' ')
            .Append("")
            .Select(each => each.Split('='))
            .ToDictionary(parts => parts[0], parts => parts.ElementAtOrDefault(1) ?? SyncPlan.Directory);

    static Dictionary<string, SyncedFile> Index(string entries) =>
        Tree(entries).ToDictionary(each => each.Key, each => new SyncedFile(each.Value, each.Value, "clone"));
}
