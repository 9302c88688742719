using Orchestrator.Compose.Deploy;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose.Tests;

/// <summary>Services with <c>x-schedule</c>, and the Secrets that runs and outside workloads hold on to.</summary>
public sealed class ScheduleTests
{
    [Theory]
    [InlineData("x-schedule: '0 3 * * *'", "0 3 * * *", null, false)]
    [InlineData("x-schedule: {cron: '@daily', timezone: UTC}", "@daily", "UTC", false)]
    [InlineData("x-schedule: '0 3 * * *', scale: 0", "0 3 * * *", null, true)]
    public void A_schedule_is_a_CronJob_of_the_releases_image(
        string settings,
        string cron,
        string? zone,
        bool suspended
    )
    {
        var result = Releases.Convert($"nightly: {{image: shop, {settings}}}");

        var spec = result.One<CronJob>("nightly").Spec;
        Assert.Equal(
            (cron, zone, suspended, ConcurrencyPolicy.Forbid),
            (spec.Schedule, spec.TimeZone, spec.Suspend, spec.ConcurrencyPolicy)
        );
        Assert.Equal("orch.internal/shop/web", spec.JobTemplate.Spec.Template.Spec.Containers[0].Image);
        Assert.Equal((0, 1), (spec.JobTemplate.Spec.BackoffLimit, spec.JobTemplate.Spec.Completions));
        Assert.Empty(result.Warnings);
    }

    [Theory]
    [InlineData("x-schedule: '0 25 * * *'", "invalid schedule")]
    [InlineData("x-schedule: [daily]", "expected a schedule")]
    [InlineData("x-schedule: {timezone: UTC}", "expected a schedule")]
    [InlineData("x-schedule: 'TZ=UTC 0 3 * * *'", "has its own key")]
    [InlineData("x-schedule: {cron: '@daily', timezone: Mars/Base}", "unknown time zone")]
    [InlineData("x-schedule: {cron: '@daily', zone: UTC}", "unknown key")]
    [InlineData("x-schedule: '@daily', deploy: {mode: global}", "can't be combined")]
    [InlineData(
        "x-schedule: '@daily', labels: ['traefik.enable=true', 'traefik.http.routers.a.rule=Host(`a.example`)']",
        "gets no requests"
    )]
    public void A_bad_schedule_is_an_error_with_its_line(string settings, string error) =>
        Assert.Contains(Releases.Convert($"nightly: {{image: shop, {settings}}}").Project.Diagnostics.Errors, each =>
            each.Place.Line == 3 && each.Message.Contains(error)
        );

    [Fact]
    public void Nothing_waits_for_a_schedule() =>
        Assert.Contains(
            "nothing can wait for it",
            Assert.Single(
                Releases
                    .Convert("nightly: {image: shop, x-schedule: '@daily'}\n  b: {image: b, depends_on: [nightly]}")
                    .Errors
            )
        );

    [Theory]
    [InlineData("'0 3 * * *'")]
    [InlineData("[of, another, tool]")]
    public void Up_starts_the_service_as_Docker_does_and_says_so(string schedule)
    {
        using TestProject files = new($"services:\n  nightly: {{image: shop, x-schedule: {schedule}}}");

        var result = files.Convert(cluster: Deployed.Remote);

        Assert.NotNull(result.Manifest(Deployment.KindName, "nightly"));
        Assert.Contains("`orch deploy` follows schedules", Assert.Single(result.Warnings));
    }

    [Fact]
    public void A_run_has_no_probe_or_endless_restart_and_waits_for_no_migration_that_may_be_gone()
    {
        var result = Releases.Convert(
            """
            nightly:
                image: shop
                x-schedule: "@daily"
                restart: always
                healthcheck: {test: "false"}
                depends_on: {migrate: {condition: service_completed_successfully}, db: {condition: service_started}}
              migrate: {image: shop}
              db: {image: db}
            """
        );

        var cron = result.One<CronJob>("nightly");
        var template = cron.Spec.JobTemplate.Spec.Template;
        Assert.Equal("service/db", template.Metadata.Annotations[Dependencies.Annotation]);
        Assert.Equal("no", template.Metadata.Annotations[DockerRestart.Annotation]);
        Assert.Null(template.Spec.Containers[0].ReadinessProbe);
        Assert.Equal(2, result.Warnings.Count(each => each.Contains("has no effect on a scheduled service")));
        Assert.Contains(Release.Stages(result.Project, result.Converted)[^1], each => each.Resource == cron);
    }

    [Fact]
    public void A_schedule_gets_the_Secret_of_each_release_and_of_a_rollback()
    {
        var first = WithKey("one");
        var second = WithKey("two", first.Live());

        Assert.Equal("nightly.env.v2", SecretOf(second.Live()));
        Assert.Equal("nightly.env", SecretOf(Releases.GoBack(first, second.Live())));

        static string SecretOf(List<Resource> live) =>
            Assert.Single(ProjectChanges.Needs(Assert.Single(live.OfType<CronJob>()))).Name;
    }

    [Fact]
    public void An_earlier_Secret_stays_until_its_runs_have_ended()
    {
        var first = WithKey("one");
        var cron = first.One<CronJob>("nightly");
        var run = cron.Spec.JobTemplate.Spec;
        Job job = new() { Metadata = cron.Metadata, Spec = run };
        Pod pod = new()
        {
            Metadata = cron.Metadata with { DeletionTimestamp = DateTimeOffset.UnixEpoch },
            Spec = run.Template.Spec,
        };
        Condition complete = new() { Type = JobConditions.Complete, Status = ConditionStatus.True };

        Assert.All((Resource[])[job, pod], user =>
            Assert.Equal([("nightly.env", null)], InUse(first, user).Select(each => (each.Key.Name, each.Warning)))
        );
        Assert.Empty(
            InUse(
                first,
                cron,
                job with
                {
                    Status = new() { Conditions = [complete] },
                },
                pod with
                {
                    Status = new() { Phase = PodPhase.Succeeded },
                }
            )
        );
    }

    [Fact]
    public void A_Secret_that_an_outside_workload_names_stays_with_a_warning()
    {
        var first = WithKey("one");
        var outsider = first.One<CronJob>("nightly") with
        {
            Metadata = new() { Name = "report", Namespace = "shop" },
        };

        Assert.StartsWith(
            "secret/nightly.env has an earlier release's values, and is kept for cronjob/report; this release's are in secret/nightly.env.v2",
            Assert.Single(InUse(first, outsider)).Warning
        );
        Assert.Empty(ContentInUse.Find(first.Live(), first.Live(), [outsider]));
    }

    static List<ContentInUse> InUse(TestProject.Result first, params Resource[] users) =>
        ContentInUse.Find(WithKey("two", first.Live()).Live(), first.Live(), users);

    static TestProject.Result WithKey(string key, List<Resource>? live = null) =>
        Releases.Convert(
            $"nightly: {{image: shop, x-schedule: '@daily', env_file: a.env}}\n-- a.env --\nKEY={key}",
            live
        );
}
