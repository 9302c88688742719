using System.Text.RegularExpressions;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Kubernetes.Conformance.Cli;

/// <summary>Each run of kubectl costs a good part of a second of processor time, so these are left to the full run.</summary>
[Trait("Duration", "long")]
public sealed class KubectlTests : ConformanceTest
{
    const string Program = "kubectl";

    [ApiTest("Kubectl, check version v1", "Kubectl, cluster info", Program = Program)]
    public async Task The_cluster_is_described()
    {
        Assert.Contains("v1", Lines(await KubectlAsync("api-versions")));
        Assert.Matches("Kubernetes control plane.* is running at", await KubectlAsync("cluster-info"));
    }

    [ApiTest("Kubectl, version", Program = Program)]
    public async Task The_versions_are_complete()
    {
        var version = Parse(await KubectlAsync("version -o json"));
        foreach (var side in new[] { "clientVersion", "serverVersion" })
        foreach (var field in new[] { "major", "minor", "gitVersion", "gitCommit", "platform" })
            Assert.True(version.Text($"{side}.{field}").Length > 0, $"{side}.{field} is empty");
        Assert.Matches(@"Server Version: v\d\.\d+\.", await KubectlAsync("version"));
    }

    [ApiTest(Program = Program)]
    [Row(["Kubectl, proxy socket"], true)]
    [Row(["Kubectl, proxy port zero"], false)]
    public async Task The_proxy_serves_the_api(bool onSocket)
    {
        var socket = $"{Target.Directory}/{Namespace}.sock";
        await using var proxy = RunningProgram.Start(
            Target.KubectlCommand("proxy", onSocket ? $"--unix-socket={socket}" : "--port=0")
        );
        var address = await RetryAsync(() =>
            Task.FromResult(Assert.Single(Regex.Matches(proxy.Output, @"Starting to serve on (\S+)\n")).Groups[1].Value)
        );
        string[] where = onSocket ? ["--unix-socket", socket, "http://localhost/api/"] : [$"http://{address}/api/"];
        Parse((await Shell.RunAsync(Target.Command(["curl", "-sf", "--noproxy", "*", .. where]))).Output)
            .Shows("versions: [v1]");
    }

    [ApiTest("Kubectl, diff Deployment", Program = Program)]
    public async Task Diff_shows_a_changed_image()
    {
        var manifest = Manifest(Kind.Deployment, "web").With("spec: $0", WorkloadSpec(Kind.Deployment, "web", 0));
        await KubectlAsync("create -f -", manifest);
        var diff = await TryKubectlAsync(
            "diff -f -",
            manifest.With("spec.template.spec.containers.0.image: $0", OtherImage)
        );
        Assert.Equal(1, diff.ExitCode);
        Assert.Matches($@"\n-\s+image: {Image}\n\+\s+image: {OtherImage}", diff.Output);
    }

    [NodeTest(
        "Kubectl, label update",
        "Kubectl, replace",
        "Kubectl, run pod",
        "Kubectl, server-side dry-run Pod",
        Program = Program
    )]
    public async Task A_pod_is_run_labelled_and_replaced()
    {
        await KubectlAsync($"run once --image={Image} --restart=Never");
        await Ref(Kind.Pod, "once")
            .UntilAsync(
                "spec.containers: {0.image: $0, 1: null}, spec.restartPolicy: Never, status.phase: Succeeded",
                Image
            );
        await KubectlAsync($"run web --image={Image} --command -- netcheck serve");
        var pod = Ref(Kind.Pod, "web");
        await pod.UntilAsync(Ready);
        await KubectlAsync("label pod web color=blue");
        Assert.Matches(@"\nweb .* blue\n", await KubectlAsync("get pods -l color=blue -L color"));
        await KubectlAsync("label pod web color-");
        Assert.Empty(await KubectlAsync("get pods -l color -o name"));

        var patch = Yaml("spec.containers: [{name: web, image: $0}]", OtherImage).ToJsonString();
        Assert.Contains(OtherImage, await KubectlAsync($"patch pod web -p {patch} --dry-run=server -o json"));
        await pod.ExpectAsync("spec.containers.0.image: $0", Image);
        await RetryAsync(async () =>
            await KubectlAsync("replace -f -", (await pod.GetAsync()).With("spec.containers.0.image: $0", OtherImage))
        );
        await pod.UntilAsync($"{Ready}, status.containerStatuses.0.restartCount: 1");
        Assert.Equal(["2"], await ExecAsync(pod, "echo $VERSION", "web"));
    }

    [NodeTest(
        "Kubectl, describe pod or rc",
        "Kubectl, create service, replication controller",
        "Kubectl, patch to annotate",
        "Kubectl, replication controller",
        "Kubectl, scale replication controller",
        Program = Program
    )]
    public async Task A_replication_controller_is_scaled_exposed_patched_described_and_deleted()
    {
        await KubectlAsync(
            "create -f -",
            Manifest(Kind.ReplicationController, "web")
                .With("spec: $0", WorkloadSpec(Kind.ReplicationController, "web", 2))
        );
        await ReadyPodsAsync(2);
        await KubectlAsync("scale rc web --replicas=1");
        await ReadyPodsAsync(1);
        await KubectlAsync("scale rc web --replicas=2");
        var pods = await ReadyPodsAsync(2);
        foreach (var each in pods)
            await KubectlAsync($"patch pod {each.Name()} -p {Yaml("metadata.annotations.x: z").ToJsonString()}");
        await ReadyPodsAsync(2, "metadata.annotations.x: z");

        foreach (var (source, name, port) in new[] { ("rc web", "first", 1234), ("service first", "second", 2345) })
        {
            await KubectlAsync($"expose {source} --name={name} --port={port} --target-port=8080");
            await Ref(Kind.Service, name).ExpectAsync("spec.ports: [{port: $0, targetPort: 8080}]", port);
            await RetryAsync(async () =>
                Assert.Contains(
                    await ListAsync(Kind.EndpointSlice, $"labelSelector=kubernetes.io/service-name={name}"),
                    slice => slice.Has("ports: [{port: 8080}], endpoints: [{targetRef.uid: $0}]", pods[0].Uid())
                )
            );
            await Ref(Kind.Endpoints, name)
                .UntilAsync("subsets: [{ports: [{port: 8080}], addresses: [{ip: $0}]}]", pods[0].At("status.podIP"));
        }

        await DescribesAsync(
            $"pod {pods[0].Name()}",
            $"Name: {pods[0].Name()}",
            $"Namespace: {Namespace}",
            "Node: ",
            "app=web",
            "Status: Running",
            "IP: ",
            "Controlled By: ReplicationController/web",
            $"Image: {Image}",
            "State: Running",
            "QoS Class: BestEffort"
        );
        await DescribesAsync(
            "rc web",
            "Name: web",
            "Selector: app=web",
            "Replicas: 2 current / 2 desired",
            "Pods Status: 2 Running / 0 Waiting / 0 Succeeded / 0 Failed",
            "Events:",
            $"Image: {Image}"
        );
        await DescribesAsync(
            "service first",
            "Name: first",
            "Selector: app=web",
            "Type: ClusterIP",
            "1234/TCP",
            $"{pods[0].At("status.podIP")}:8080",
            "Session Affinity: None"
        );
        await DescribesAsync(
            $"node {pods[0].At("spec.nodeName")}",
            "Labels:",
            "Conditions:",
            "Addresses:",
            "Capacity:",
            "Kernel Version:",
            "OS Image:",
            "Container Runtime Version:",
            "Kubelet Version:",
            "LastHeartbeatTime",
            pods[0].Name()
        );
        await DescribesAsync($"namespace {Namespace}", $"Name: {Namespace}", $"test={Namespace}", "Status: Active");
        await KubectlAsync("delete rc web");
        await UntilCountAsync(Kind.Pod, 0);
    }

    [NodeTest("Kubectl, logs", Program = Program)]
    public async Task Logs_are_filtered()
    {
        var pod = await StartPodAsync("web", $"echo first; echo last; {Serve}");
        await RetryAsync(async () => Assert.Equal(["first", "last"], await LogsAsync(pod)));
        Assert.Equal("last\n", await KubectlAsync("logs web --tail=1"));
        Assert.Equal("f", await KubectlAsync("logs web --limit-bytes=1"));
        Assert.Matches(
            @"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d) last\n$",
            await KubectlAsync("logs web --tail=1 --timestamps")
        );
        await RetryAsync(async () => Assert.Empty(await KubectlAsync("logs web --since=1s")));
        Assert.Equal("first\nlast\n", await KubectlAsync("logs web --since=24h"));
    }

    /// <summary>The frontend writes to the primary and reads from the replicas, which copy from the primary.</summary>
    [NodeTest("Kubectl, guestbook application", Program = Program)]
    public async Task A_guestbook_of_three_tiers_keeps_an_entry()
    {
        (string Name, int Replicas, string Handler)[] tiers =
        [
            ("primary", 1, "[ -z \"$QUERY_STRING\" ] || echo $QUERY_STRING >/tmp/entry; cat /tmp/entry"),
            ("replica", 2, "wget -qO /tmp/entry primary/cgi-bin/book; cat /tmp/entry"),
            (
                "frontend",
                1,
                "if [ -z \"$QUERY_STRING\" ]; then wget -qO- replica/cgi-bin/book; else wget -qO- primary/cgi-bin/book?$QUERY_STRING; fi"
            ),
        ];
        var items = tiers.SelectMany(tier =>
            new[]
            {
                Manifest(Kind.Service, tier.Name)
                    .With("spec: {selector.app: $0, ports: [{port: 80, targetPort: 8080}]}", tier.Name),
                Manifest(Kind.Deployment, tier.Name)
                    .With(
                        "spec: $0",
                        WorkloadSpec(Kind.Deployment, tier.Name, tier.Replicas)
                            .With(
                                "template.spec: $0",
                                PodSpec(
                                    $"mkdir -p /www/cgi-bin; cd /www; printf '#!/bin/sh\\necho; %s' '{tier.Handler}' >cgi-bin/book; chmod +x cgi-bin/book; exec httpd -f -p 8080"
                                )
                            )
                    ),
            }
        );
        var application = Yaml("apiVersion: v1, kind: List, items: $0", items);
        // To validate a List, kubectl fetches all schemas, which a busy Kubernetes does not serve in time.
        await KubectlAsync("create --validate=false -f -", application);
        var client = await StartPodAsync("client");
        await UntilOutputAsync(client, "timeout 5 wget -qO- frontend/cgi-bin/book?hello", "hello");
        await UntilOutputAsync(client, "timeout 5 wget -qO- frontend/cgi-bin/book", "hello");
        await KubectlAsync("delete -f -", application);
        await UntilCountAsync(Kind.Pod, 1);
    }

    Task DescribesAsync(string what, params string[] parts) =>
        RetryAsync(async () =>
        {
            var text = Regex.Replace(await KubectlAsync($"describe {what}"), " +", " ");
            Assert.All(parts, part =>
                Assert.True(text.Contains(part, StringComparison.Ordinal), $"no '{part}' in:\n{text}")
            );
        });
}
