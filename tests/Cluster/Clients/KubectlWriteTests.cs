using Orchestrator.Testing;
using static Orchestrator.Cluster.Clients.TestNamespace;

namespace Orchestrator.Cluster.Clients;

[Collection(OnTheSharedCluster.Name)]
public sealed class KubectlWriteTests(SharedCluster shared)
{
    [CondaFact(Kubectl)]
    public async Task Imperative_commands_create_and_change_a_running_deployment()
    {
        await using var ns = await CreateAsync(shared.Cluster, "imperative");
        Assert.Equal(
            "configmap/settings created",
            await ns.KubectlAsync("create configmap settings --from-literal=COLOR=red")
        );
        Assert.Equal(
            "secret/login created",
            await ns.KubectlAsync("create secret generic login --from-literal=WORD=open")
        );
        Assert.Equal(
            "deployment.apps/web created",
            await ns.KubectlAsync("create deployment web --image=hello:1 --port=8080")
        );
        Assert.Equal(
            "service/web exposed",
            await ns.KubectlAsync("expose deployment web --port=80 --target-port=8080")
        );

        await ns.KubectlAsync("rollout pause deployment/web");
        await ns.KubectlAsync("set env deployment/web --from=configmap/settings");
        await ns.KubectlAsync("set env deployment/web --from=secret/login");
        Assert.Equal(
            "deployment.apps/web image updated",
            await ns.KubectlAsync("set image deployment/web hello=docker.io/library/hello:1")
        );
        await ns.KubectlAsync(
            "patch deployment web -p",
            """{"spec":{"template":{"spec":{"containers":[{"name":"hello","workingDir":"/www"}]}}}}"""
        );
        await ns.KubectlAsync("patch configmap settings --type=merge -p", """{"data":{"COLOR":"green"}}""");
        await ns.WriteAsync("editor", """sed -i s/green/blue/ "$1" """);
        Assert.Equal("configmap/settings edited", await ns.KubectlAsync("edit configmap settings"));
        await ns.KubectlAsync("rollout resume deployment/web");
        await ns.RolledOutAsync("web");
        var pod = Assert.Single(await ns.PodsAsync("web"));
        Assert.Equal("blue open /www", await ns.KubectlAsync($"exec {pod} -- sh -c", "echo $COLOR $WORD $PWD"));

        Assert.Equal($"pod/{pod} labeled", await ns.KubectlAsync($"label pod {pod} tier=front"));
        Assert.Equal($"pod/{pod} annotated", await ns.KubectlAsync($"annotate pod {pod} owner=me"));
        Assert.Equal(
            "me docker.io/library/hello:1",
            await ns.GetAsync(
                "pods -l tier=front",
                "{.items[*].metadata.annotations.owner} {.items[*].spec.containers[0].image}"
            )
        );

        Assert.Equal(
            "deployment.apps/web scaled",
            await ns.KubectlAsync("scale deployment web --current-replicas=1 --replicas=2")
        );
        await ns.WaitAsync("deployment/web", "jsonpath={.status.readyReplicas}=2");
        await ns.KubectlAsync("autoscale deployment web --min=3 --max=4 --cpu=80%");
        await ns.WaitAsync("deployment/web", "jsonpath={.status.readyReplicas}=3");
        Assert.Matches("web +Deployment/web +cpu: .*/80% +3 +4 ", await ns.KubectlAsync("get hpa"));

        await ns.KubectlAsync(
            "create job fetch --image=hello:1 -- sh -c",
            "until wget -q -O - http://web/; do sleep 1; done"
        );
        await ns.WaitAsync("job/fetch", "condition=Complete");
        Assert.Contains("Hello from pod web-", await ns.KubectlAsync("logs job/fetch"));
    }

    [CondaFact(Kubectl)]
    public async Task Apply_diff_prune_and_replace_follow_the_manifests()
    {
        await using var ns = await CreateAsync(shared.Cluster, "declarative");
        var both = $"{ConfigMap("one", "a: x, b: x")}\n---\n{ConfigMap("two", "a: x")}";
        var changed = ConfigMap("one", "a: z");
        Assert.Equal("configmap/one created\nconfigmap/two created", await ns.ApplyAsync(both));
        Assert.Equal("configmap/one unchanged\nconfigmap/two unchanged", await ns.ApplyAsync(both));

        var diff = await ns.PipeAsync(changed, "diff -f -");
        Assert.Equal(1, diff.ExitCode);
        Assert.Contains("-  a: x\n-  b: x\n+  a: z\n", diff.Output);
        Assert.Equal("configmap/one configured (server dry run)", await ns.ApplyAsync(changed, "--dry-run=server"));
        Assert.Equal("""{"a":"x","b":"x"}""", await ns.GetAsync("configmap/one", "{.data}"));
        Assert.Equal(
            "configmap/one configured\nconfigmap/two pruned",
            await ns.ApplyAsync(changed, "--prune", "-l", "set=mine")
        );
        Assert.Equal("""{"a":"z"}""", await ns.GetAsync("configmaps -l set=mine", "{.items[*].data}"));

        Assert.Equal(
            "configmap/one serverside-applied",
            await ns.ApplyAsync(ConfigMap("one", "a: s"), "--server-side")
        );
        var rival = ConfigMap("one", "a: r");
        var conflict = await ns.PipeAsync(rival, "apply -f - --server-side --field-manager=rival");
        Assert.Contains("conflict with \"kubectl\": .data.a", conflict.Error);
        await ns.ApplyAsync(rival, "--server-side", "--field-manager=rival", "--force-conflicts");

        var stale = await ns.KubectlAsync("get configmap one -o yaml");
        await ns.KubectlAsync(
            "patch configmap one --type=json -p",
            """[{"op":"test","path":"/data/a","value":"r"},{"op":"remove","path":"/data/a"}]"""
        );
        Assert.Contains("(Conflict)", (await ns.PipeAsync(stale, "replace -f -")).Error);
        Assert.Equal(["configmap/one replaced"], (await ns.PipeAsync(ConfigMap("one", "c: x"), "replace -f -")).Lines);
        Assert.Equal("""{"c":"x"}""", await ns.GetAsync("configmap/one", "{.data}"));
        Assert.Contains(
            "unknown field \"date\"",
            (await ns.PipeAsync(changed.Replace("\ndata:", "\ndate:"), "apply -f -")).Error
        );
    }

    [CondaFact(Kubectl)]
    public async Task Delete_cascades_in_each_way()
    {
        await using var ns = await CreateAsync(shared.Cluster, "cascade");
        await ns.ApplyAsync(
            string.Join("\n---\n", Given.Site("back", 1), Given.Site("fore", 1), Given.Site("orphan", 1))
        );
        await ns.WaitAsync("deployments --all", "condition=Available");
        var orphan = Assert.Single(await ns.PodsAsync("orphan"));

        await ns.KubectlAsync($"delete deployment orphan --cascade=orphan {TimeoutFlag}");
        await ns.KubectlAsync($"delete deployment fore --cascade=foreground {TimeoutFlag}");
        Assert.Empty(await ns.KubectlAsync("get replicasets,pods -l app=fore -o name"));
        await ns.KubectlAsync($"delete deployment back --cascade=background {TimeoutFlag}");
        await ns.WaitAsync("pods -l app=back", "delete");

        Assert.Equal(
            "orphan:",
            await ns.GetAsync("replicasets", "{.items[*].metadata.labels.app}:{.items[*].metadata.ownerReferences}")
        );
        Assert.Equal([orphan], await ns.PodsAsync("orphan"));
    }

    [CondaFact(Kubectl)]
    public async Task A_finalizer_keeps_a_stopped_pod_and_its_namespace_until_it_is_removed()
    {
        await using var ns = await CreateAsync(shared.Cluster, "finalized");
        await ns.ApplyAsync(Given.Site("web", replicas: 1));
        await ns.KubectlAsync("run held --image=hello:1");
        await ns.WaitAsync("pod/held", "condition=Ready");
        await ns.KubectlAsync("patch pod held -p", """{"metadata":{"finalizers":["example.com/hold"]}}""");
        var uid = await ns.GetAsync("pod/held", "{.metadata.uid}");
        Assert.NotEmpty(Processes());

        await ns.KubectlAsync("delete pod held --wait=false");
        await Eventually.HoldsAsync(() => !Processes().Any(), "the container to stop");
        await ns.WaitAsync("pod/held", "jsonpath={.status.phase}=Succeeded");
        await ns.KubectlAsync($"delete namespace {ns.Name} --wait=false");
        await ns.WaitAsync("pods -l app=web", "delete");
        Assert.Equal("Terminating", await ns.GetAsync($"namespace/{ns.Name}", "{.status.phase}"));
        Assert.Contains("forbidden", (await ns.TryKubectlAsync("create configmap late")).Error);
        Assert.Equal("pod/held", await ns.KubectlAsync("get pods -o name"));

        await ns.KubectlAsync("patch pod held -p", """{"metadata":{"finalizers":null}}""");
        await ns.WaitAsync($"namespace/{ns.Name}", "delete");
        Assert.Empty(await ns.KubectlAsync("get all,ingresses,endpoints,endpointslices -o name"));

        IEnumerable<int> Processes() => shared.Cluster.Hosts.SelectMany(host => host.Containers(uid));
    }

    static string ConfigMap(string name, string data) =>
        $$"""
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: {{name}}, labels: {set: mine} }
            data: { {{data}} }
            """;
}
