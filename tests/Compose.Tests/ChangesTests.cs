using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Meta;

namespace Orchestrator.Compose.Tests;

/// <summary>What a later <c>up</c> or <c>down</c> deletes of a project that is running.</summary>
public sealed class ChangesTests : IDisposable
{
    const string Shop = """
        services:
          web: {image: web, secrets: [key], volumes: ["uploads:/uploads"]}
          db: {image: db, secrets: [key], volumes: ["data:/data"]}
          seed: {image: seed, restart: "no", configs: [rows]}
        volumes: {uploads: , data: }
        secrets: {key: {environment: FROM_SHELL}}
        configs: {rows: {content: one}}

        """;

    readonly TestProject _project = new(Shop);
    readonly List<Resource> _live;

    public ChangesTests() => _live = [.. _project.Convert().Converted.Objects.Select(each => each.Resource)];

    [Theory]
    [InlineData("image: web", "image: web:2", "")]
    [InlineData("image: seed", "image: seed:2", "Job/seed")]
    [InlineData("image: web,", "image: web, deploy: {mode: global},", "Deployment/web")]
    [InlineData(", volumes: [\"data:/data\"]", "", "")]
    [InlineData("web, secrets: [key]", "web", "")]
    [InlineData(", secrets: [key]", "", "Secret/key")]
    [InlineData("  web:", "  #", "")]
    public void Up_deletes_what_a_change_replaces_or_leaves_unused_but_no_volume(
        string old,
        string @new,
        string deleted
    ) => Assert.Equal(deleted, Deleted(Up(old, @new)));

    [Fact]
    public void A_job_runs_again_when_a_file_of_it_changes() =>
        Assert.Equal("Job/seed", Deleted(Up("one", "two", changed: [new("ConfigMap", "shop", "rows")])));

    [Fact]
    public void A_service_that_left_the_file_stays_until_orphans_are_removed()
    {
        Assert.Equal(["web"], Up("  web:", "  #").Orphans);
        Assert.Equal("Deployment/web NetworkPolicy/web Service/web", Deleted(Up("  web:", "  #", removeOrphans: true)));
        Assert.DoesNotContain("web", Deleted(Down([], volumes: true)));
        Assert.DoesNotContain("uploads", Deleted(Down([], volumes: true)));
        Assert.DoesNotContain("Secret/key", Deleted(Down([], volumes: true)));
    }

    [Fact]
    public void Up_of_one_service_deletes_nothing_of_the_others() =>
        Assert.Equal("", Deleted(Up("image: seed", "image: seed:2", services: ["web"])));

    [Fact]
    public void Down_keeps_volumes_unless_asked()
    {
        Assert.Equal(["uploads", "data"], Kept(Down([], volumes: false)));
        Assert.Empty(Kept(Down([], volumes: true)));
        Assert.Equal(
            "Deployment/db NetworkPolicy/db PersistentVolumeClaim/data Service/db",
            Deleted(Down(["db"], volumes: true))
        );
    }

    [Fact]
    public void Down_keeps_a_volume_that_has_become_external()
    {
        _project.Write("compose.yaml", Shop.Replace("data: }", "data: {external: true}}", StringComparison.Ordinal));

        Assert.Equal(["data"], Kept(Down([], volumes: true)));
    }

    [Fact]
    public void A_service_is_the_same_whatever_is_selected_beside_it()
    {
        using TestProject project = new(TestProject.TextOf("application"));
        var all = project.Convert();

        foreach (var service in all.Project.Selected)
        {
            var alone = project
                .Convert(project.Options with { Services = [service], WithoutDependencies = true })
                .Converted.Objects;
            Assert.NotEmpty(alone);
            Assert.All(alone, each =>
                Assert.Equal($"{all.Manifest(each.Resource.Kind, each.Resource.Name)}", $"{each.Written}")
            );
        }
    }

    [Fact]
    public void On_a_cluster_ports_are_open_at_every_node_and_a_global_job_runs_on_each_that_qualifies()
    {
        using TestProject project = new(
            """
            services:
              vote: {image: vote, ports: ["5000:80"], deploy: {replicas: 3}}
              prune: {image: prune, deploy: {mode: global-job, placement: {constraints: [node.hostname != n2]}}}
            """
        );
        var nodes = Enumerable
            .Range(1, 3)
            .Select(i => new Model.Nodes.Node
            {
                Metadata = new()
                {
                    Name = $"n{i}",
                    Labels = new Dictionary<string, string> { [Placement.Hostname] = $"n{i}" },
                },
                Status = new() { Addresses = [new() { Type = "InternalIP", Address = $"192.0.2.{i}" }] },
            });

        var result = project.Convert(cluster: new([.. nodes], [], MayUseNodeAddresses: true));

        Assert.Equal(
            """["192.0.2.1","192.0.2.2","192.0.2.3"]""",
            result.Manifest("Service", "vote-published")["spec"]!["externalIPs"]!.ToJsonString()
        );
        Assert.Equal(
            ["n1", "n3"],
            result
                .Converted.Objects.Select(each => each.Resource)
                .OfType<Model.Workloads.Job>()
                .Select(job => job.Spec.Template.Spec.NodeSelector[Placement.Hostname])
        );
    }

    public void Dispose() => _project.Dispose();

    ProjectChanges Up(
        string old,
        string @new,
        bool removeOrphans = false,
        HashSet<ResourceKey>? changed = null,
        string[]? services = null
    )
    {
        Assert.Contains(old, Shop);
        _project.Write("compose.yaml", Shop.Replace(old, @new, StringComparison.Ordinal));
        var result = _project.Convert(_project.Options with { Services = services ?? [] });
        Assert.Empty(result.Errors);
        return ProjectChanges.OfUp(result.Project, result.Converted, _live, changed ?? [], removeOrphans, reruns: _ =>
            false
        );
    }

    ProjectChanges Down(string[] services, bool volumes) =>
        ProjectChanges.OfDown(_project.Load(), services, _live, removeOrphans: false, volumes);

    IEnumerable<string> Kept(ProjectChanges changes) =>
        _live.Except(changes.Before).Except(changes.After).Select(each => each.Name);

    static string Deleted(ProjectChanges changes) =>
        string.Join(' ', changes.Before.Concat(changes.After).Select(each => $"{each.Kind}/{each.Name}"));
}
