using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Previews;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Tests;

/// <summary>The names of previews for branches.</summary>
public sealed class PreviewBranchTests
{
    static readonly string Long = new('a', 200);

    [Theory]
    [InlineData("pr-12", "pr-12")]
    [InlineData("a--b", "a--b")]
    [InlineData("feature/newApi", "feature-newapi-5e3fb7a1")]
    [InlineData("PR-12", "pr-12-94fbaee8")]
    public void A_name_stays_the_same_from_release_to_release(string branch, string name) =>
        Assert.Equal(name, PreviewNames.Derive("shop", branch));

    [Theory]
    [InlineData(4)]
    [InlineData(45)]
    [InlineData(53)]
    public void Each_branch_gets_a_valid_name_of_its_own(int applicationLength)
    {
        var application = new string('s', applicationLength);
        string[] branches =
        [
            "fix/a",
            "fix_a",
            "fix-a",
            "Fix-a",
            "-fix-a",
            "fix-a\n",
            "修正",
            "/",
            $"{Long}1",
            $"{Long}2",
        ];

        var names = Array.ConvertAll(branches, branch => PreviewNames.Derive(application, branch));

        Assert.All(names, name => Assert.True(PreviewNames.IsValid(application, name), name));
        Assert.Distinct(names);
    }

    [Theory]
    [InlineData("fix/a", "")]
    [InlineData("", "fix/a")]
    [InlineData("fix/a", "fix_a")]
    public void Another_branch_does_not_get_the_preview(string first, string second)
    {
        var state = ClusterState.Empty.With(new Namespace { Metadata = new() { Name = "shop" } });
        state = state.With(Assert.IsType<Create>(Put(first)).Resource);

        Assert.IsType<Update>(Put(first));
        Assert.Contains("belongs to the branch", Assert.Throws<ApiException>(() => Put(second)).Message);

        Operation Put(string branch) =>
            new PreviewNamespace("shop", "same") { Branch = branch }
                .Put(state, 60, default)
                .Single();
    }
}
