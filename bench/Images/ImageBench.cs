using System.Diagnostics;
using System.Globalization;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>Builds and pulls on a cluster of one machine, in turn with buildah and podman on the same disk.</summary>
sealed class ImageBench(TestCluster cluster, string directory, int rounds)
{
    public const string Registry = "127.0.0.1:5000";

    /// <summary>One process polls, because a curl for each try would take a processor from what is measured.</summary>
    const string UntilPage = """
        exec 4<> <(:)
        until exec 3<>"/dev/tcp/$1/80" && printf 'GET / HTTP/1.0\r\nHost: site.example\r\n\r\n' >&3 &&
          { read -r -d '' page <&3; [[ $page = *"$2" ]]; }; do
          [ "$SECONDS" -lt 120 ] || exit 1
          read -r -t 0.02 <&4 || true
        done
        """;

    const string Site = """
        kind: Deployment
        apiVersion: apps/v1
        metadata: {name: site}
        spec:
          selector: {matchLabels: {app: site}}
          template:
            metadata: {labels: {app: site}}
            spec:
              terminationGracePeriodSeconds: 1
              containers: [{name: web, image: "site:1"}]
        ---
        kind: Service
        apiVersion: v1
        metadata: {name: site}
        spec: {selector: {app: site}, ports: [{port: 8080}]}
        ---
        kind: Ingress
        apiVersion: networking.k8s.io/v1
        metadata: {name: site}
        spec:
          rules:
            - host: site.example
              http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: site, port: {number: 8080}}}}]}
        """;

    LanHost Host => cluster.Hosts[0];

    string Context => Path.Combine(directory, "context");

    public async Task<List<Result>> RunAsync()
    {
        await SampleContext.WriteAsync(Context);
        var (firstBuild, buildMemory) = await PeakAsync(() => BuildAsync(SampleContext.Layered, "site:1"));
        var peerBuild = await TimeAsync(() => PeerBuildAsync(SampleContext.Layered, "layered"));
        List<Result> results = [Ratio("first build, once", "buildah", firstBuild, peerBuild, null)];
        results.Add(
            await InTurnAsync(
                "cached rebuild",
                "buildah",
                () => TimeAsync(() => BuildAsync(SampleContext.Layered, "site:1")),
                () => TimeAsync(() => PeerBuildAsync(SampleContext.Layered, "layered"))
            )
        );
        results.Add(await ChangedFileAsync());
        var (_, largeBuildMemory) = await PeakAsync(() => BuildAsync(SampleContext.OneLayer, "one-layer:1"));

        await PeerBuildAsync(SampleContext.OneLayer, "one-layer");
        foreach (var name in (string[])["layered", "one-layer"])
            await PeerAsync("buildah", "push", "--tls-verify=false", name, $"docker://{Registry}/{name}:1");
        results.Add(
            await InTurnAsync(
                "pull and unpack",
                "podman",
                async () => (await PullAsync("layered")).Seconds,
                PeerPullAsync
            )
        );
        var (pullMemory, largePullMemory) = ((await PullAsync("layered")).Peak, (await PullAsync("one-layer")).Peak);
        results.Add(
            new(
                "orchd's peak memory, build: one layer of 500 MB; peer: 12 layers",
                largeBuildMemory,
                "MiB",
                buildMemory
            )
        );
        results.Add(
            new("orchd's peak memory, pull: one layer of 500 MB; peer: 12 layers", largePullMemory, "MiB", pullMemory)
        );
        return results;
    }

    static double Median(List<double> values) => values.Order().ElementAt(values.Count / 2);

    static Result Ratio(string task, string peer, double own, double peers, double? goal) =>
        new($"{task}: ours/{peer} ({own:0.00} s / {peers:0.00} s)", own / peers, "ratio", 1, goal);

    static async Task<double> TimeAsync(Func<Task> work)
    {
        await Shell.RunAsync("sync"); // nobody pays for the other's unwritten data
        var start = Stopwatch.GetTimestamp();
        await work();
        return Stopwatch.GetElapsedTime(start).TotalSeconds;
    }

    async Task<Result> InTurnAsync(string task, string peer, Func<Task<double>> own, Func<Task<double>> peers)
    {
        var (ours, theirs) = (new List<double>(), new List<double>());
        for (var round = 0; round < rounds; round++)
        {
            ours.Add(await own());
            theirs.Add(await peers());
        }

        return Ratio(task, peer, Median(ours), Median(theirs), goal: 0.5);
    }

    async Task<Result> ChangedFileAsync()
    {
        await cluster.ApplyAsync(Site);
        await UntilPageAsync("first");
        List<double> times = [];
        for (var round = 0; round < rounds; round++)
        {
            await cluster.OrchAsync("rollout", "status", "deployment/site");
            var text = $"version {round}";
            await File.WriteAllTextAsync(Path.Combine(Context, SampleContext.Page), text);
            times.Add(
                await TimeAsync(async () =>
                {
                    await BuildAsync(SampleContext.Layered, "site:1");
                    await cluster.OrchAsync("rollout", "restart", "deployment/site");
                    await UntilPageAsync(text);
                })
            );
        }

        await cluster.OrchAsync("delete", "deployment/site");
        return new Result("one changed file, until the ingress serves it", Median(times), "s", null, 3);

        Task UntilPageAsync(string text) =>
            cluster.Lan.Outer.RunAsync("bash", "-c", UntilPage, "-", Host.Address, text);
    }

    /// <summary>Until the pod is ready, which is more than podman's pull does.</summary>
    async Task<(double Seconds, double Peak)> PullAsync(string name)
    {
        await cluster.HoldsAsync(async () => (await cluster.ListAsync("pods")).Count == 0, "no pod");
        var store = Path.Combine(Host.DataDirectory, "agent", "images");
        await Shell.RunAsync(
            "find",
            $"{store}/names",
            $"{store}/layers",
            $"{store}/blobs/sha256",
            "-mindepth",
            "1",
            "-delete"
        );
        var measured = await PeakAsync(async () =>
        {
            await cluster.ApplyAsync(
                $$"""
                {kind: Pod, apiVersion: v1, metadata: {name: pull},
                 spec: {terminationGracePeriodSeconds: 0, containers: [{name: web, image: "{{Registry}}/{{name}}:1"}]} }
                """
            );
            await cluster.OrchAsync("wait", "--for=condition=Ready", "--timeout=200s", "pod/pull");
        });
        await cluster.OrchAsync("delete", "pod/pull");
        return measured;
    }

    async Task<double> PeerPullAsync()
    {
        var seconds = await TimeAsync(() =>
            PeerAsync("podman", "pull", "-q", "--tls-verify=false", $"{Registry}/layered:1")
        );
        await PeerAsync("podman", "rmi", "--all");
        return seconds;
    }

    /// <summary>With the most anonymous memory that orchd had meanwhile, in MiB.</summary>
    async Task<(double Seconds, double Peak)> PeakAsync(Func<Task> work)
    {
        var timed = TimeAsync(work);
        long peak = 0;
        while (await Task.WhenAny(timed, Task.Delay(100)) != timed)
        {
            var line = File.ReadLines($"/proc/{Host.ProcessId}/status")
                .First(each => each.StartsWith("RssAnon:", StringComparison.Ordinal));
            peak = Math.Max(peak, long.Parse(line["RssAnon:".Length..^"kB".Length], CultureInfo.InvariantCulture));
        }

        return (await timed, peak / 1024.0);
    }

    Task<ShellResult> BuildAsync(string file, string tag) =>
        cluster.OrchAsync("image", "build", "-q", "-f", Path.Combine(Context, file), "-t", tag, Context);

    Task<ShellResult> PeerBuildAsync(string file, string tag) =>
        PeerAsync(
            "buildah",
            "build",
            "-q",
            "--layers",
            "--isolation",
            "chroot",
            "-f",
            Path.Combine(Context, file),
            "-t",
            tag,
            Context
        );

    /// <summary>Each with a store of its own, whose mounts end with its mount namespace.</summary>
    Task<ShellResult> PeerAsync(string program, params string[] arguments) =>
        Host.Namespace.RunAsync([
            .. (string[])["unshare", "--mount", program, "--storage-driver", "overlay"],
            .. (string[])
                ["--root", Path.Combine(directory, program), "--runroot", Path.Combine(directory, program + "-run")],
            .. program == "podman"
                ? (string[])["--tmpdir", Path.Combine(directory, "podman-tmp"), "--events-backend", "none"]
                : [],
            .. arguments,
        ]);
}
