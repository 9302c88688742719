using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiMachinery.Tests.ServerSideApply.ComparedObject;

namespace Orchestrator.ApiMachinery.Tests.ServerSideApply;

/// <summary>Every write here is compared with the real API server by <see cref="ComparedObject"/>.</summary>
[Collection(nameof(ReferenceServer))]
public sealed class FieldTrackingTests(ReferenceServer server)
{
    const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    [CondaFact(ReferenceApiServer.Program)]
    public async Task A_shared_field_conflicts_when_changed_and_is_pruned_with_its_last_owner()
    {
        var map = await NewAsync("ConfigMap");
        Assert.Equal(201, await map.WriteAsync(Verb.Apply, "{'data':{'a':'1','b':'1'}}", "one"));
        Assert.Equal(200, await map.WriteAsync(Verb.Apply, "{'data':{'a':'1'}}", "two"));
        Assert.Equal(409, await map.WriteAsync(Verb.Apply, "{'data':{'a':'2'}}", "two"));
        Assert.Equal(409, await map.WriteAsync(Verb.Apply, "{'data':{'a':'2','b':'2'}}", "three"));
        Assert.Equal(200, await map.WriteAsync(Verb.Apply, "{}", "one"));
        Assert.Equal("""{"a":"1"}""", map.Live!["data"]!.ToJsonString());
        Assert.Equal(200, await map.WriteAsync(Verb.Apply, "{}", "two"));
        Assert.Null(map.Live["data"]);
    }

    [CondaTheory(ReferenceApiServer.Program)]
    [InlineData("[{}]")]
    [InlineData("[]")]
    public async Task A_reset_object_is_untracked_until_its_first_apply(string reset)
    {
        var map = await NewAsync("ConfigMap");
        await map.WriteAsync(Verb.Create, "{'data':{'a':'1'}}");
        await map.WriteAsync(Verb.MergePatch, "{'metadata':{'managedFields':" + reset + "}}");
        await map.WriteAsync(Verb.MergePatch, "{'data':{'b':'1'}}");
        Assert.Empty(Managers(map));
        Assert.Equal(409, await map.WriteAsync(Verb.Apply, "{'data':{'a':'2'}}"));
        await map.WriteAsync(Verb.Apply, "{'data':{'c':'1'}}");
        Assert.Equal(["test", "before-first-apply"], Managers(map));
    }

    [CondaTheory(ReferenceApiServer.Program)]
    [InlineData("{'operation':'Apply','fieldsV1':{'f:data':{'f:a':{}}}}", "", "sent")]
    [InlineData(
        "{'fieldsV1':{'f:spec':{'f:selector':{'f:a':{}},'f:ports':{'k:{ \\'port\\': 1 }':{}},'x:later':{}}}}",
        "",
        "sent"
    )]
    [InlineData("{'fieldsV1':{'f:spec':{}}}", "status", "creator")]
    [InlineData("{'operation':'Delete','fieldsV1':{'f:spec':{}}}", "", "creator")]
    [InlineData("{'apiVersion':'','fieldsV1':{'f:spec':{}}}", "", "creator")]
    [InlineData("{'fieldsType':'FieldsV2','fieldsV1':{'f:spec':{}}}", "", "creator")]
    [InlineData("{'fieldsV1':{'spec':{}}}", "", "creator")]
    [InlineData("{'fieldsV1':{'k:[':{}}}", "", "creator")]
    public async Task Sent_entries_replace_the_live_ones_if_they_are_valid(
        string entry,
        string subresource,
        string owner
    )
    {
        var service = await NewAsync("Service");
        await service.WriteAsync(Verb.Create, "{'spec':{'ports':[{'port':1}],'selector':{'a':'b'}}}", "creator");
        var valid = Json("{'manager':'sent','operation':'Update','apiVersion':'v1','fieldsType':'FieldsV1'}")!
            .AsObject();
        var patch = Json("{'metadata':{'labels':{'a':'b'}}}")!;
        patch["metadata"]!["managedFields"] = new JsonArray(MergePatch.Apply(valid, Json(entry)));
        Assert.Equal(200, await service.WriteAsync(new(Verb.MergePatch, patch, "test", subresource)));
        Assert.Equal([owner, "test"], Managers(service));
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Updaters_beyond_ten_are_merged()
    {
        var map = await NewAsync("ConfigMap");
        await map.WriteAsync(Verb.Apply, "{'data':{'a':'1'}}");
        for (var i = 10; i < 24; i++)
            await map.WriteAsync(Verb.MergePatch, $"{{'data':{{'k{i}':'1'}}}}", $"m{i}");
        Assert.Equal(["test", "ancient-changes", .. Enumerable.Range(15, 9).Select(i => $"m{i}")], Managers(map));
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Kubectl_takes_over_from_client_side_apply_what_nobody_else_changed()
    {
        var map = await NewAsync("ConfigMap");
        var created = map.Named(Json("{'data':{'a':'1','b':'1'}}"));
        created["metadata"]!["annotations"] = new JsonObject { [LastApplied] = created.ToJsonString() };
        await map.WriteAsync(new(Verb.Create, created, "kubectl-client-side-apply"));
        await map.WriteAsync(Verb.MergePatch, "{'data':{'b':'edited'}}", "editor");

        Assert.Equal(409, await map.WriteAsync(Verb.Apply, "{'data':{'a':'2'}}", "helm"));
        Assert.Equal(409, await map.WriteAsync(Verb.Apply, "{'data':{'a':'2','b':'2'}}", "kubectl"));
        Assert.Equal(200, await map.WriteAsync(Verb.Apply, "{'data':{'z':'<é\\n&>','a':'2'}}", "kubectl"));
        Assert.Contains("\"a\":\"2\"", (string?)map.Live!["metadata"]!["annotations"]![LastApplied]);
        Assert.Equal(
            200,
            await map.WriteAsync(
                Verb.Apply,
                $"{{'metadata':{{'annotations':{{'{LastApplied}':'x'}}}}}}",
                "kubectl",
                force: true
            )
        );
        Assert.Equal(
            200,
            await map.WriteAsync(
                Verb.Apply,
                $"{{'metadata':{{'annotations':{{'{LastApplied}':'x'}}}},'data':{{'a':'{new string('x', 270_000)}'}}}}",
                "kubectl",
                force: true
            )
        );
        Assert.Null(map.Live["metadata"]!["annotations"]);
    }

    [CondaTheory(ReferenceApiServer.Program)]
    [InlineData("{'spec':{'colour':'red'}}")]
    [InlineData("{'spec':{'replicas':'1'}}")]
    [InlineData("{'spec':{'replicas':1.5}}")]
    [InlineData("{'spec':{'paused':1}}")]
    [InlineData("{'spec':[]}")]
    [InlineData("{'metadata':{'labels':{'a':1}}}")]
    [InlineData("{'metadata':{'finalizers':['a/b','a/b']}}")]
    [InlineData("{'metadata':{'finalizers':[null]}}")]
    [InlineData("{'metadata':{'managedFields':[]}}")]
    [InlineData("{'apiVersion':'apps/v2'}")]
    [InlineData("{'kind':'StatefulSet'}")]
    [InlineData("{'spec':{'template':{'spec':{'containers':[{'name':'a'},{'name':'a'}]}}}}")]
    [InlineData("{'spec':{'template':{'spec':{'containers':[null]}}}}")]
    [InlineData("{'spec':{'template':{'spec':{'containers':[{'name':'a','args':[{}]}]}}}}")]
    [InlineData(
        "{'spec':{'template':{'spec':{'containers':[{'name':'a','ports':[{'containerPort':1},{'containerPort':1,'protocol':'TCP'}]}]}}}}"
    )]
    public async Task An_invalid_configuration_is_rejected(string configuration)
    {
        var deployment = await NewAsync("Deployment");
        await deployment.WriteAsync(Verb.Create, Deployment(""));
        Assert.InRange(await deployment.WriteAsync(Verb.Apply, configuration), 400, 500);
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Live_duplicates_stay_until_their_key_is_applied()
    {
        var deployment = await NewAsync("Deployment");
        await deployment.WriteAsync(
            Verb.Create,
            Deployment(",'env':[{'name':'A','value':'1'},{'name':'B'},{'name':'A','value':'2'}]")
        );
        Assert.Equal(200, await deployment.WriteAsync(Verb.Apply, Deployment(",'env':[{'name':'C'}]")));
        Assert.Equal(["A", "B", "A", "C"], Names());
        Assert.Equal(409, await deployment.WriteAsync(Verb.Apply, Deployment(",'env':[{'name':'A'}]")));
        Assert.Equal(200, await deployment.WriteAsync(Verb.Apply, Deployment(",'env':[{'name':'A'}]"), force: true));
        Assert.Equal(["A", "B"], Names());

        string[] Names() =>
            [
                .. deployment.Live!["spec"]!["template"]!["spec"]!["containers"]![0]!["env"]!
                    .AsArray()
                    .Select(each => $"{each!["name"]}"),
            ];
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Scaling_moves_the_ownership_of_replicas()
    {
        var deployment = await NewAsync("Deployment");
        await deployment.WriteAsync(Verb.Apply, Deployment(""), "helm");
        Assert.Equal(200, await deployment.ScaleAsync(2, "nobody-owned-it"));
        Assert.Equal(409, await deployment.ScaleAsync(3, "applier", apply: true));
        Assert.Equal(200, await deployment.WriteAsync(Verb.Apply, Deployment("", "'replicas':2,"), "helm"));
        Assert.Equal(200, await deployment.ScaleAsync(2, "applier", apply: true));
        Assert.Equal(200, await deployment.ScaleAsync(3, "autoscaler"));
        Assert.Equal(["helm", "autoscaler"], Managers(deployment));
        Assert.Equal(409, await deployment.WriteAsync(Verb.Apply, Deployment("", "'replicas':2,"), "helm"));
        Assert.Equal(200, await deployment.ScaleAsync(4, "applier", apply: true, force: true));
        Assert.Equal(200, await deployment.ScaleAsync(0, "autoscaler"));
        Assert.Equal(["helm"], Managers(deployment));
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task An_apply_that_differs_only_in_an_ignored_status_keeps_its_time()
    {
        const string Past = "2020-01-01T00:00:00Z";
        var budget = await NewAsync("PodDisruptionBudget");
        await budget.WriteAsync(Verb.Apply, "{'spec':{'minAvailable':1}}");
        await budget.WriteAsync(
            Verb.JsonPatch,
            $"[{{'op':'replace','path':'/metadata/managedFields/0/time','value':'{Past}'}},"
                + "{'op':'add','path':'/metadata/labels','value':{'a':'b'}}]",
            "other"
        );

        Assert.Equal(
            200,
            await budget.WriteAsync(Verb.Apply, "{'spec':{'minAvailable':1},'status':{'expectedPods':3}}")
        );

        Assert.Equal(Past, (string?)budget.Live!["metadata"]!["managedFields"]![0]!["time"]);
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task An_entry_of_another_version_survives()
    {
        const string Target = "'scaleTargetRef':{'apiVersion':'apps/v1','kind':'Deployment','name':'web'}";
        var autoscaler = new ComparedObject(
            await server.HttpAsync(),
            BuiltInResources.Registry.FindByKind("autoscaling/v2", "HorizontalPodAutoscaler")!
        );
        await autoscaler.WriteAsync(Verb.Create, $"{{'spec':{{{Target},'maxReplicas':2}}}}");
        await autoscaler.WriteAsync(
            Verb.MergePatch,
            """
            {'metadata':{'managedFields':[{'manager':'old','operation':'Update','apiVersion':'autoscaling/v1',
             'fieldsType':'FieldsV1','fieldsV1':{'f:spec':{'f:maxReplicas':{},'f:targetCPUUtilizationPercentage':{}}}}]}}
            """
        );
        Assert.Equal(409, await autoscaler.WriteAsync(Verb.Apply, "{'spec':{'maxReplicas':3}}"));
        Assert.Equal(200, await autoscaler.WriteAsync(Verb.Apply, "{'spec':{'maxReplicas':3}}", force: true));
        Assert.Equal(["test", "old"], Managers(autoscaler));
    }

    [CondaTheory(ReferenceApiServer.Program)]
    [InlineData("Namespace", "{}")]
    [InlineData("Node", "{'spec':{'unschedulable':true}}")]
    [InlineData("ResourceQuota", "{'spec':{'hard':{'pods':'1'}}}")]
    [InlineData("PodDisruptionBudget", "{'spec':{'minAvailable':1}}")]
    [InlineData("Ingress", "{'spec':{'defaultBackend':{'service':{'name':'a','port':{'number':1}}}}}")]
    [InlineData(
        "PersistentVolumeClaim",
        "{'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1'}}}}"
    )]
    [InlineData("VolumeAttachment", "{'spec':{'attacher':'a','nodeName':'a','source':{'persistentVolumeName':'a'}}}")]
    [InlineData(
        "PriorityLevelConfiguration",
        "{'spec':{'type':'Limited','limited':{'limitResponse':{'type':'Reject'}}}}"
    )]
    [InlineData("ResourceClaim", "{'spec':{}}")]
    [InlineData("ServiceCIDR", "{'spec':{'cidrs':['10.96.0.0/24']}}")]
    [InlineData(
        "ValidatingAdmissionPolicy",
        "{'spec':{'validations':[{'expression':'true'}],'matchConstraints':{'resourceRules':[{'apiGroups':['a'],'apiVersions':['a'],'resources':['a'],'operations':['*']}]}}}"
    )]
    public async Task A_status_writer_owns_only_what_it_can_change(string kind, string configuration)
    {
        var compared = await NewAsync(kind);
        var status = compared.Named(Json(configuration));
        status["status"] = new JsonObject();
        Assert.Equal(201, await compared.WriteAsync(new(Verb.Apply, status)));
        status["metadata"]!["labels"] = Json("{'a':'b'}");
        status["metadata"]!["annotations"] = Json("{'a':'b'}");
        Assert.Equal(200, await compared.WriteAsync(new(Verb.Apply, status, "controller", "status")));
    }

    internal static string Deployment(string container, string spec = "") =>
        $"{{'spec':{{{spec}'selector':{{'matchLabels':{{'a':'b'}}}},'template':{{'metadata':{{'labels':{{'a':'b'}}}},"
        + $"'spec':{{'containers':[{{'name':'a','image':'a:1'{container}}}]}}}}}}}}";

    static string[] Managers(ComparedObject compared) =>
        [.. (compared.Live!["metadata"]!["managedFields"]?.AsArray() ?? []).Select(entry => $"{entry!["manager"]}")];

    async Task<ComparedObject> NewAsync(string kind) => new(await server.HttpAsync(), Kind(kind));
}
