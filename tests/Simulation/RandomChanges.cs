namespace Orchestrator.Simulation;

/// <summary>A random application with every workload kind, and a random change of it.</summary>
sealed class RandomChanges(Random random)
{
    const string FitsNowhere = "100";

    static readonly string[] Kinds = ["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "Pod"];

    readonly List<AppManifest> _apps = [];

    /// <summary>The documents of <see cref="Initial"/>.</summary>
    public List<string> Applied { get; } = [];

    public IReadOnlyList<string> Initial()
    {
        _apps.AddRange(
            Kinds.Where((_, index) => index < 2 || Chance(2)).Select(kind => Any(kind, kind.ToLowerInvariant()))
        );
        Applied.Add(AppManifest.Secret("password: one, unused: a"));
        Applied.AddRange(_apps.Select(app => app.ToString()));
        if (Chance(3))
            Applied.Add(
                "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b}, spec: {maxUnavailable: 0, selector: {matchLabels: {app: statefulset}}}}"
            );
        return Applied;
    }

    public IReadOnlyList<string> Next()
    {
        var app = OneOf([.. _apps.Where(each => each.Kind is not ("Job" or "Pod"))]);
        var added = Any(OneOf(Kinds), "added");
        return random.Next(9) switch
        {
            0 => [AppManifest.Secret("password: two, unused: a")],
            1 => [AppManifest.Secret("password: one, unused: b")],
            2 => [$"{app with { Replicas = random.Next(5) }}"],
            3 => [$"{app with { Cpu = FitsNowhere }}"],
            4 => [$"{added}"],
            5 => [$"{added with { Cpu = FitsNowhere }}"],
            6 =>
            [
                $"{new AppManifest("Job", "migrate") { Image = "done", Spec = $"completions: {random.Next(1, 5)}" }}",
                $"{app with { PodAnnotations = "orchestrator/depends-on: job/migrate" }}",
            ],
            _ => [$"{app with { Image = "v2" }}"],
        };
    }

    AppManifest Any(string kind, string name) =>
        new(kind, name)
        {
            Replicas = random.Next(1, 4),
            Container = OneOf("", AppManifest.ReadsPassword, AppManifest.ReadsPassword),
            Annotations = kind switch
            {
                "Deployment" when Chance(4) => OneOf(
                    "rollout.orchestrator/canary: '50%:5s'",
                    "rollout.orchestrator/canary: '50%:hold'"
                ),
                "Deployment" or "StatefulSet" or "DaemonSet" when Chance(4) =>
                    "rollout.orchestrator/on-config-change: 'false'",
                _ => "",
            },
            PodSpec = OneOf(
                "",
                "",
                "nodeSelector: {kubernetes.io/hostname: n1}",
                "tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists}]",
                "tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 8}]"
            ),
            Spec = kind switch
            {
                "Deployment" => OneOf(
                    "",
                    "minReadySeconds: 6",
                    "strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}"
                ),
                "StatefulSet" => AppManifest.Fields(
                    OneOf("", AppManifest.HasClaim),
                    OneOf("", "podManagementPolicy: Parallel", "minReadySeconds: 6"),
                    OneOf("", "", "updateStrategy: {type: OnDelete}", "updateStrategy: {rollingUpdate: {partition: 1}}")
                ),
                "DaemonSet" => OneOf(
                    "",
                    "minReadySeconds: 6",
                    "updateStrategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}"
                ),
                _ => "",
            },
        };

    bool Chance(int oneIn) => random.Next(oneIn) == 0;

    T OneOf<T>(params T[] choices) => choices[random.Next(choices.Length)];
}
