using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose.Tests;

/// <summary>How <c>orch deploy</c> replaces the services that get no requests: their order, volumes and scale.</summary>
public sealed class WorkerTests
{
    const string Database = "db: {image: 'db:1', restart: always, deploy: {update_config: {order: stop-first}}}";

    static readonly ImageSettings WithVolume = new([], ["/data"]);

    [Theory]
    [InlineData("build: .", true)]
    [InlineData("image: shop, restart: always", true)]
    [InlineData("image: shop, scale: 3", true)]
    [InlineData("image: shop, volumes: ['data:/data:ro']", true)]
    [InlineData("image: redis", false)]
    [InlineData("image: shop, volumes: ['data:/data']", false)]
    [InlineData("image: shop, ports: ['0.0.0.0:9000:9000']", false)]
    [InlineData("image: shop, deploy: {update_config: {order: stop-first}}", false)]
    [InlineData("image: shop, volumes: ['data:/data'], deploy: {update_config: {order: start-first}}", true)]
    public void A_workers_successor_starts_first_unless_the_two_would_share_something(
        string settings,
        bool startsFirst
    ) =>
        Assert.Equal(
            startsFirst,
            Releases.Convert($"worker: {{{settings}}}\nvolumes: {{data: }}").One<Deployment>("worker").Spec.Strategy
                is { Type: DeploymentStrategyType.RollingUpdate, RollingUpdate.MaxUnavailable.Number: 0 }
        );

    [Fact]
    public void A_task_that_has_exited_is_removed_before_its_successor_starts()
    {
        var first = Releases.Convert("task: {image: shop}");
        Pod exited = new()
        {
            Metadata = first.One<Deployment>("task").Metadata,
            Spec = first.One<Deployment>("task").Spec.Template.Spec,
            Status = new()
            {
                Conditions =
                [
                    new()
                    {
                        Type = PodConditions.Ready,
                        Status = ConditionStatus.False,
                        Reason = ContainerControl.StoppedReason,
                    },
                ],
                ContainerStatuses =
                [
                    new()
                    {
                        Name = "task",
                        State = new() { Terminated = new() { ExitCode = 0 } },
                    },
                ],
            },
        };
        List<Resource> live = [.. first.Live(), exited];

        Assert.All([Releases.Convert("task: {image: shop}", live).Live(), Releases.GoBack(first, live)], next =>
            Assert.Equal(DeploymentStrategyType.Recreate, Named(next, "task").Spec.Strategy.Type)
        );
    }

    [Fact]
    public void A_long_grace_period_does_not_use_up_the_deadline() =>
        Assert.True(
            Releases
                .Convert("db: {image: db, stop_grace_period: 1h}")
                .One<Deployment>("db")
                .Spec.ProgressDeadlineSeconds > 3600
        );

    [Theory]
    [InlineData("deploy: {update_config: {order: stop-first}}")]
    [InlineData("deploy: {replicas: 1, restart_policy: {condition: any}}")]
    public void No_key_of_deploy_takes_the_claim_from_an_images_volume(string settings)
    {
        var first = Releases.Convert("db: {image: 'db:1', restart: always}", image: WithVolume);
        var edited = $"db: {{image: 'db:1', restart: always, {settings}}}";

        Assert.All(
            [first, Releases.Convert(edited, first.Live(), WithVolume), Releases.Convert(edited, image: WithVolume)],
            result => Assert.Equal("db.data", Assert.Single(ProjectChanges.Needs(result.One<Deployment>("db"))).Name)
        );
    }

    [Fact]
    public void A_container_with_the_data_in_its_own_files_gets_the_claim_with_its_next_image()
    {
        var old = Releases.Convert(Database);

        var same = Releases.Convert(Database, old.Live(), WithVolume);
        var upgraded = Releases.Convert(
            Database.Replace("db:1", "db:2", StringComparison.Ordinal),
            old.Live(),
            WithVolume
        );

        Assert.True(JsonNode.DeepEquals(TemplateOf(old), TemplateOf(same)));
        Assert.Contains(same.Warnings, each => each.Contains("mount a named volume"));
        Assert.Single(ProjectChanges.Needs(upgraded.One<Deployment>("db")));

        static JsonNode? TemplateOf(TestProject.Result result) =>
            ProjectChanges.WrittenTemplateOf(result.Manifest(Deployment.KindName, "db"));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(0)]
    public void Deploys_and_rollbacks_keep_the_scale_until_the_files_number_changes(int set)
    {
        var first = Worker(2, []);
        var scaled = first
            .Live()
            .ConvertAll(each =>
                each is Deployment { Name: "worker" } worker
                    ? worker with
                    {
                        Spec = worker.Spec with { Replicas = set },
                    }
                    : each
            );

        var second = Worker(2, scaled);
        var third = Worker(2, second.Live());
        var edited = Worker(3, third.Live());

        Assert.Equal(
            [set, set, set, 3, 2],
            (
                (List<Resource>[])
                    [
                        second.Live(),
                        third.Live(),
                        Releases.GoBack(first, third.Live()),
                        edited.Live(),
                        Releases.GoBack(third, edited.Live()),
                    ]
            ).Select(live => Named(live, "worker").Spec.Replicas)
        );
        Assert.Contains($"worker stays scaled to {set}; the file has 2", third.Converted.Notes);

        static TestProject.Result Worker(int replicas, List<Resource> live) =>
            Releases.Convert($"worker: {{image: shop, scale: {replicas}}}", live);
    }

    [Fact]
    public void A_rollback_marks_every_workload_and_no_template()
    {
        var first = Releases.Convert("db: {image: db}");

        Assert.All(Releases.GoBack(first, first.Live()).OfType<Deployment>(), each =>
        {
            Assert.Equal(ReleaseAnnotations.Rollback, each.Metadata.Annotations[ReleaseAnnotations.AppliedBy]);
            Assert.Equal(
                first.One<Deployment>(each.Name).Spec.Template.Metadata.Annotations,
                each.Spec.Template.Metadata.Annotations
            );
        });
    }

    static Deployment Named(List<Resource> live, string name) =>
        live.OfType<Deployment>().Single(each => each.Name == name);
}
