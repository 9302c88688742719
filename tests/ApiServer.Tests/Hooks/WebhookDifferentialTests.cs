using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Hooks.Registrations;

namespace Orchestrator.ApiServer.Tests.Hooks;

[Collection(ReferenceServerUsers.Collection)]
public sealed class WebhookDifferentialTests(ReferenceServer reference)
{
    const string Maps = "/api/v1/~/configmaps";

    [CondaFact(ReferenceApiServer.Program)]
    public Task Patches_denials_warnings_and_failures_are_handled_alike() =>
        Transcript.AssertSameAsync(reference, "responses", async run =>
        {
            await RegisterAsync(
                run,
                "responses",
                ("again", "'reinvocationPolicy':'IfNeeded'"),
                ("lenient", "'failurePolicy':'Ignore'"),
                ("old", "'admissionReviewVersions':['v9','v1beta1']"),
                (
                    "picky",
                    "'matchConditions':[{'name':'a','expression':'object.metadata.annotations.picky != ``'},{'name':'b','expression':'request.name != `skipped`'}]"
                )
            );
            var add = Adds("/data/added", "'yes'");
            string[][] cases =
            [
                ["plain", $"m {add}"],
                ["plain", $"m {Adds("/unknown", "1")}"],
                ["plain", $"m {Adds("/data/number", "1")}"],
                ["plain", $"m {Adds("/no/parent", "1")}"],
                ["plain", $"m {Adds("/data/bad key", "'x'")}"],
                ["plain", $"m {Adds("/metadata/uid", "'mine'")}"],
                ["plain", $"v {add}"],
                ["plain", "m {'patch':[]}"],
                ["plain", "m {'patch':'W10='}"],
                ["plain", "m {'allowed':false}"],
                ["plain", "m {'warnings':['one','two']}", "v {'warnings':['one','three']}"],
                ["plain", "v {'allowed':false,'warnings':['still shown'],'status':{'code':200,'reason':'Why'}}"],
                [
                    "plain",
                    "v {'allowed':false,'status':{'code':422,'reason':'Invalid','message':'no','details':{'causes':[{'field':'a'}]}}}",
                ],
                ["plain", "v {'uid':'other'}"],
                ["plain", "v {'allowed':'yes'}"],
                ["plain", "v crash"],
                ["lenient", "lenient crash"],
                ["lenient", "lenient {'allowed':false}"],
                ["lenient", $"lenient {Adds("/no/parent", "1")}"],
                ["old", "old {'uid':'other'}"],
                ["again", $"again {add}"],
                ["again", $"m {add}"],
                ["again", $"m {Adds("/data/key", "'1'")}"],
                ["again", $"again {Adds("/metadata/labels/lenient", "'yes'")}"],
                ["picky", "picky {}"],
                ["picky"],
            ];
            foreach (var (i, each) in cases.Index())
                await run.SendAsync("POST", Maps, ConfigMap($"case-{i}", each[0], each[1..]));
            await run.SendAsync("POST", Maps, ConfigMap("skipped", "picky"));
            await run.SendAsync("POST", $"{Maps}?dryRun=All&fieldManager=me", ConfigMap("dry", "plain", $"m {add}"));
            await run.SendAsync("PATCH", $"{Maps}/case-0", Json("{'data':{'added':null}}"));
            await run.SendAsync("PATCH", $"{Maps}/case-0", "{}");
            await run.SendAsync("PATCH", $"{Maps}/case-19", Json("{'metadata':{'labels':null}}"));
            await run.SendAsync("DELETE", $"{Maps}/case-0");
            await run.SendAsync("DELETE", $"{Maps}/case-10", Json("{'propagationPolicy':'Background'}"));
            await run.SendAsync("DELETE", $"{Maps}/missing");
        });

    [CondaFact(ReferenceApiServer.Program)]
    public Task Subresources_connections_and_other_versions_are_reviewed_alike() =>
        Transcript.AssertSameAsync(reference, "reviews", async run =>
        {
            const string Web = "/apis/apps/v1/~/deployments/web",
                Pod = "/api/v1/~/pods/web";
            var older = $"'objectSelector':null,'rules':[{Rule("horizontalpodautoscalers", version: "v1")}]";
            await run.Api.PostAsync("/api/v1/namespaces/reviews/pods", Samples.Pod("placed", Json(",'nodeName':'n1'")));
            await RegisterAsync(run, "reviews", ("equivalent", older), ("exact", $"{older},'matchPolicy':'Exact'"));
            var responses = run.Webhook.Responses;

            responses["m"] = Adds("/spec/containers/-", "{'name':'sidecar','image':'proxy:1'}");
            await run.SendAsync(
                "POST",
                "/api/v1/~/pods",
                Samples.Pod("web", Json(",'automountServiceAccountToken':false,'serviceAccountName':'default'"))
            );
            responses["m"] = Adds("/spec/replicas", "7");
            await run.SendAsync("POST", "/apis/apps/v1/~/deployments", Samples.Deployment("web"));
            responses["m"] = Adds("/spec/replicas", "4");
            await run.SendAsync("PATCH", $"{Web}/scale", Json("{'spec':{'replicas':9}}"));
            await run.SendAsync("PATCH", $"{Web}/status", Json("{'status':{'replicas':1}}"));
            responses.Clear();
            responses["equivalent"] = Adds("/spec/targetCPUUtilizationPercentage", "33");
            await run.SendAsync(
                "POST",
                "/apis/autoscaling/v2/~/horizontalpodautoscalers",
                Json(
                    "{'metadata':{'name':'web'},'spec':{'maxReplicas':3,'scaleTargetRef':{'apiVersion':'apps/v1','kind':'Deployment','name':'web'}}}"
                )
            );

            responses["v"] = Json("{'allowed':false,'status':{'code':403,'message':'no'}}");
            await run.SendAsync("PATCH", "/api/v1/~", Json("{'metadata':{'labels':{'a':'b'}}}"));
            await run.SendAsync(
                "POST",
                $"{Pod}/binding",
                Json("{'metadata':{'name':'web'},'target':{'kind':'Node','name':'n1'}}")
            );
            await run.SendAsync(
                "POST",
                $"{Pod}/eviction",
                Json("{'apiVersion':'policy/v1','kind':'Eviction','metadata':{'name':'web'}}")
            );
            foreach (
                var connect in (string[])
                    [
                        "exec?container=main&command=ls&command=-l&stdout=1",
                        "attach?container=main&stdin=1&tty=1",
                        "portforward?ports=80",
                        "proxy/a/b",
                    ]
            )
                await run.SendAsync("POST", $"/api/v1/~/pods/placed/{connect}");
        });

    [CondaFact(ReferenceApiServer.Program)]
    public Task A_custom_resource_is_mutated_in_the_webhooks_version_then_pruned_and_validated() =>
        Transcript.AssertSameAsync(reference, "gadgets", async run =>
        {
            const string Crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                Gadgets = "/apis/hooks.example.com/v2/namespaces/gadgets/gadgets";
            const string Version =
                "'served':true,'subresources':{'status':{}},'schema':{'openAPIV3Schema':{'type':'object','required':['size'],"
                + "'properties':{'size':{'type':'integer','maximum':9},'status':{'type':'object','properties':{'ok':{'type':'boolean'}}}}}}";
            await run.Api.PostAsync(
                Crds,
                Json(
                    $$"""
                    {'metadata':{'name':'gadgets.hooks.example.com'},'spec':{'group':'hooks.example.com','scope':'Namespaced','names':{'plural':'gadgets','kind':'Gadget'},
                     'versions':[{'name':'v1','storage':true,{{Version}} },{'name':'v2','storage':false,{{Version}} }]} }
                    """
                )
            );
            await RegisterAsync(
                run,
                "gadgets",
                ("first", $"'objectSelector':null,'rules':[{Rule("gadgets/*", version: "v1")}]")
            );
            await Eventually.HoldsAsync(
                async () => (await run.Api.SendAsync("GET", Gadgets)).Code == 200,
                "the kind to be served"
            );

            run.Webhook.Responses["first"] = Adds("/size", "1");
            run.Webhook.Responses["m"] = Adds("/unknown", "1");
            await run.SendAsync(
                "POST",
                Gadgets,
                Json("{'apiVersion':'hooks.example.com/v2','kind':'Gadget','metadata':{'name':'a'}}")
            );
            run.Webhook.Responses["first"] = Adds("/size", "10");
            await run.SendAsync("PATCH", $"{Gadgets}/a", Json("{'size':2}"));
            run.Webhook.Responses["first"] = Adds("/status/ok", "true");
            await run.SendAsync("PATCH", $"{Gadgets}/a/status", Json("{'status':{'ok':false}}"));
            (await run.Api.SendAsync("DELETE", $"{Crds}/gadgets.hooks.example.com")).Succeeded();
        });

    /// <summary>The webhooks m and v get everything. The others mutate before them, if the object has their label.</summary>
    static async Task RegisterAsync(Transcript run, string @namespace, params (string Name, string Fields)[] others)
    {
        var selective = others.Select(each =>
            run.Webhook.Entry(
                each.Name,
                Json(
                    each.Fields.Contains("objectSelector", StringComparison.Ordinal)
                        ? $"{{{each.Fields}}}"
                        : $"{{{each.Fields},'objectSelector':{{'matchLabels':{{'{each.Name}':'yes'}}}}}}"
                )
            )
        );
        await run.Registrations.WebhooksAsync(Mutating, @namespace, [.. selective, run.Webhook.Entry("m")]);
        await run.Registrations.WebhooksAsync(Validating, @namespace, run.Webhook.Entry("v"));
        await run.UntilAsync(ConfigMap("probe", "plain", "m {'warnings':['m']}", "v {'warnings':['v']}"), response =>
            response.Warnings.Count == 2
        );
    }
}
