namespace Orchestrator.Kubernetes.Conformance.Apps;

public sealed class JobTests : ConformanceTest
{
    const string Complete = "status.conditions: [{type: Complete, status: 'True', reason: CompletionsReached}]";
    const string Indexed = "completionMode: Indexed";

    [NodeTest("Jobs, apply changes to status", "Jobs, active pods, graceful termination")]
    public async Task A_running_job_has_its_status_written_and_is_deleted()
    {
        var job = await JobAsync(Serve, "parallelism: 2, completions: 4");
        await ReadyPodsAsync(2);
        await job.UntilAsync("status.active: 2");
        await job.Status.PatchAsync(
            "metadata.annotations.patched: 'yes', status.conditions: [{type: Patched, status: 'True', lastTransitionTime: '2025-01-01T00:00:00Z'}]"
        );
        await job.StaysAsync(1, "status.conditions.0.type: Patched");
        await job.Status.UpdateAsync("status.conditions.0.lastTransitionTime: '2025-01-02T00:00:00Z'");
        await job.Status.ExpectAsync("metadata.annotations.patched: 'yes'");
        await job.DeleteAsync();
        await job.GoneAsync();
        await UntilCountAsync(Kind.Pod, 0);
    }

    [NodeTest("Jobs, manage lifecycle")]
    public async Task A_suspended_job_is_resumed_and_deleted()
    {
        using var watch = await WatchAsync(Kind.Job, Mine);
        var job = await JobAsync("true", "suspend: true");
        await job.MergeAsync("metadata.labels.patched: 'yes'");
        await job.UpdateAsync("metadata.annotations.updated: 'yes', spec.suspend: false");
        await job.UntilAsync($"{Complete}, status.succeeded: 1");
        await watch.UntilAsync("MODIFIED", "metadata: {labels.patched: 'yes', annotations.updated: 'yes'}");
        Assert.Single(await ListEverywhereAsync(Kind.Job, Mine));
        await DeleteCollectionAsync(Kind.Job, Mine);
        await watch.UntilAsync("DELETED");
        Assert.Empty(await ListAsync(Kind.Job));
    }

    [ApiTest("Jobs, orphan pods, re-adoption")]
    public async Task Orphans_are_adopted_and_other_pods_released()
    {
        var job = await JobAsync(Serve, "parallelism: 2, completions: 4");
        var pod = Ref(Kind.Pod, (await UntilCountAsync(Kind.Pod, 2))[0]);
        await pod.UpdateAsync("metadata.ownerReferences: null");
        await pod.UntilAsync("metadata.ownerReferences: [{uid: $0, controller: true}]", job.Created.Uid());
        await pod.UpdateAsync("metadata.labels: null");
        await pod.UntilAsync("metadata.ownerReferences: []");
    }

    [NodeTest("Ensure Pods of an Indexed Job get a unique index.")]
    public async Task Indexed_pods_know_their_index()
    {
        await (
            await JobAsync("echo $JOB_COMPLETION_INDEX $(hostname)", $"{Indexed}, parallelism: 2, completions: 3")
        ).UntilAsync(Complete);
        var pods = await ListAsync(Kind.Pod, "labelSelector=job-name=web");
        Assert.Equal(3, pods.Count);
        foreach (var index in new[] { "0", "1", "2" })
        {
            var pod = Assert.Single(pods, each =>
                each.Has("metadata.annotations: {'batch.kubernetes.io/job-completion-index': $0}", index)
            );
            pod.Shows("spec.hostname: $0, status.phase: Succeeded", $"web-{index}");
            Assert.Equal([$"{index} web-{index}"], await LogsAsync(Ref(Kind.Pod, pod)));
        }
    }

    [NodeTest("Jobs, completion after task failure")]
    public async Task A_container_that_fails_once_is_restarted_in_place()
    {
        var job = await JobAsync(
            "[ -e /data/failed ] || { touch /data/failed; exit 1; }",
            """
            parallelism: 2, completions: 2, template.spec: {restartPolicy: OnFailure, volumes: [{name: data, emptyDir: {}}],
              containers.0.volumeMounts: [{name: data, mountPath: /data}]}
            """
        );
        await job.UntilAsync($"{Complete}, status.succeeded: 2");
        Assert.All(await ListAsync(Kind.Pod), pod => pod.Shows("status.containerStatuses.0.restartCount: 1"));
    }

    /// <summary>A row has the script, the Job's spec and its final status.</summary>
    [NodeTest]
    [Row(
        ["Verify Pod Failure policy allows to fail job early on exit code."],
        "exit 42",
        "backoffLimit: 6, podFailurePolicy.rules: [{action: FailJob, onExitCodes: {operator: In, values: [42]}}]",
        "failed: 1, conditions: [{type: Failed, status: 'True', reason: PodFailurePolicy}]"
    )]
    [Row(
        ["Ensure that all indexes are executed for an indexed job with backoffLimitPerIndex despite some failing"],
        "exit $((JOB_COMPLETION_INDEX % 2))",
        $"{Indexed}, completions: 4, parallelism: 4, backoffLimitPerIndex: 1",
        "failed: 4, succeeded: 2, failedIndexes: '1,3', completedIndexes: '0,2', conditions: [{type: Failed, reason: FailedIndexes}]"
    )]
    [Row(
        ["Mark indexes as failed when the FailIndex action is matched in podFailurePolicy"],
        "exit $((JOB_COMPLETION_INDEX * 42))",
        $$$"""
            {{{Indexed}}}, completions: 2, parallelism: 2, backoffLimitPerIndex: 1,
            podFailurePolicy.rules: [{action: FailIndex, onExitCodes: {operator: In, values: [42]}}]
            """,
        "failed: 1, succeeded: 1, failedIndexes: '1', completedIndexes: '0', conditions: [{type: Failed}]"
    )]
    [Row(
        ["Terminate job execution when the maxFailedIndexes is exceeded"],
        "exit 1",
        $"{Indexed}, completions: 4, parallelism: 1, backoffLimitPerIndex: 0, maxFailedIndexes: 0",
        "failed: 1, failedIndexes: '0', conditions: [{type: Failed, reason: MaxFailedIndexesExceeded}]"
    )]
    [Row(
        ["Ensure that job with successPolicy succeeded when all indexes succeeded"],
        "true",
        $"{Indexed}, completions: 2, parallelism: 2, successPolicy.rules: [{{succeededCount: 2}}]",
        "succeeded: 2, failed: 0, conditions: [{type: SuccessCriteriaMet, reason: SuccessPolicy}, {type: Complete, reason: SuccessPolicy}]"
    )]
    [Row(
        ["Ensure that job with successPolicy succeededCount rule succeeded even when some indexes remain pending"],
        $"[ $JOB_COMPLETION_INDEX = 0 ] || {Serve}",
        $"{Indexed}, completions: 5, backoffLimit: 2147483647, parallelism: 2, successPolicy.rules: [{{succeededCount: 1}}]",
        "succeeded: 1, completedIndexes: '0', conditions: [{type: SuccessCriteriaMet, reason: SuccessPolicy}, {type: Complete, reason: SuccessPolicy}]"
    )]
    [Row(
        ["Ensure that job with successPolicy succeededIndexes rule succeeded even when some indexes remain pending"],
        $"[ $JOB_COMPLETION_INDEX = 0 ] || {Serve}",
        $"{Indexed}, completions: 5, parallelism: 2, successPolicy.rules: [{{succeededIndexes: '0'}}]",
        "succeeded: 1, completedIndexes: '0', conditions: [{type: SuccessCriteriaMet, reason: SuccessPolicy}, {type: Complete, reason: SuccessPolicy}]"
    )]
    public async Task Policies_decide_how_a_job_ends(string script, string spec, string status)
    {
        var ended = await (await JobAsync(script, spec)).UntilAsync("status: $0", Yaml(status));
        ended.Shows("status.active: 0");
        Assert.Equal(("0", "0"), (ended.At("status.ready"), ended.At("status.terminating")));
    }

    [NodeTest("Ensure pod failure policy allows to ignore failure matching on the DisruptionTarget condition")]
    public async Task An_eviction_is_ignored_by_the_failure_policy()
    {
        const string Script = "trap 'exit 1' TERM; until [ -e /tmp/done ]; do sleep 1; done";
        var job = await JobAsync(
            Script,
            $"{Indexed}, completions: 2, parallelism: 2, backoffLimit: 0, podFailurePolicy.rules: [{{action: Ignore, onPodConditions: [{{type: DisruptionTarget}}]}}]"
        );
        await job.UntilAsync("status.ready: 2");
        var evicted = (await ReadyPodsAsync(2)).Names();
        foreach (var name in evicted)
            (await EvictAsync(name)).Accepted();
        foreach (var name in evicted)
            await Ref(Kind.Pod, name).GoneAsync();
        foreach (var pod in await ReadyPodsAsync(2))
            await ExecAsync(Ref(Kind.Pod, pod), "touch /tmp/done");
        await job.UntilAsync($"{Complete}, status: {{succeeded: 2, failed: 0}}");
    }

    /// <summary>One test, because each waits for the same two minutes.</summary>
    [ApiTest("CronJob Suspend", "CronJob ForbidConcurrent", "CronJob ReplaceConcurrent", "CronJob AllowConcurrent")]
    [Trait("Duration", "long")]
    public async Task Cron_jobs_follow_suspension_and_their_concurrency_policy()
    {
        var suspended = await CronJobAsync("suspended", "suspend: true");
        var forbid = await CronJobAsync("forbid", "concurrencyPolicy: Forbid");
        var replace = await CronJobAsync("replace", "concurrencyPolicy: Replace");
        var replaced = await RetryAsync(async () => Assert.Single(await JobsAsync("replace")), extraSeconds: 60);
        var kept = await RetryAsync(async () => Assert.Single(await JobsAsync("forbid")));
        await replace.UntilAsync("status.active: {0.kind: Job, 1: null}");
        var allow = await CronJobAsync("allow", "concurrencyPolicy: Allow");
        await RetryAsync(
            async () => Assert.NotEqual(replaced, Assert.Single(await JobsAsync("replace"))),
            extraSeconds: 60
        );
        await RetryAsync(async () => Assert.True((await JobsAsync("allow")).Length >= 2), extraSeconds: 120);
        await allow.UntilAsync("status.active.1.kind: Job");
        await suspended.StaysAsync(Scaled(0, 180), "status.active: []");
        Assert.Equal([kept], await JobsAsync("forbid"));
        await forbid.ExpectAsync("status.active: {0.name: $0, 1: null}", kept);
        Assert.Empty(await JobsAsync("suspended"));

        // A queue suspends and resumes such a Job, which has defaults that its template lacks.
        var job = forbid with
        {
            Path = forbid.Path.Replace("cronjobs/forbid", $"jobs/{kept}", StringComparison.Ordinal),
        };
        await job.UpdateAsync("spec.suspend: true");
        await job.UpdateAsync("spec.suspend: false");
        await job.ExpectAsync("spec.completions: 1");

        Task<Resource> CronJobAsync(string name, string spec) =>
            CreateAsync(
                Kind.CronJob,
                name,
                "spec: $0",
                Yaml(spec)
                    .With(
                        "schedule: '*/1 * * * ?', jobTemplate: {metadata.labels.cron: $0, spec.template: $1}",
                        name,
                        Template(name, PodSpec(Serve, "restartPolicy: Never"))
                    )
            );

        async Task<string[]> JobsAsync(string cron) =>
            (await ListAsync(Kind.Job, $"labelSelector=cron={cron}")).Names();
    }

    Task<Resource> JobAsync(string script, string spec) =>
        CreateAsync(
            Kind.Job,
            "web",
            "spec: $0",
            Yaml("template: $0", Template("web", PodSpec(script, "restartPolicy: Never"))).With(spec)
        );
}
