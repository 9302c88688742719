using System.Text.Json.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Hooks.Registrations;

namespace Orchestrator.ApiServer.Tests.Hooks;

[Collection(ReferenceServerUsers.Collection)]
public sealed class MutatingPolicyTests(ReferenceServer reference)
{
    const string Maps = "/api/v1/~/configmaps";
    const string AddsKey = "Object{data: {`added`: `yes`}}";
    const string Broken = "Object{data: {`a`: object.missing}}";

    // The real server stops the shared informer of a kind for good when another test's last policy for it is deleted.
    const string FromParameter = "'paramKind':{'apiVersion':'v1','kind':'Secret'}";

    [CondaFact(ReferenceApiServer.Program)]
    public Task Policies_mutate_alike() => Transcript.AssertSameAsync(reference, "mutations", async run =>
        {
            var copies = $"{FromParameter},{Mutations("Object{data: {params.metadata.name: params.type}}")}";
            var counts = Mutations("Object{data: {`runs`: object.data.?runs.orValue(``) + `x`}}");
            (string Name, string Policy, string Binding)[] cases =
            [
                (
                    "applies",
                    Mutations(
                        "Object{metadata: Object.metadata{labels: {`by`: request.operation}, finalizers: [`example.com/a`]}}"
                    ),
                    ""
                ),
                ("optional", Mutations("Object{?data: object.?missing, ?immutable: optional.of(false)}"), ""),
                (
                    "patches",
                    Mutations(
                        "[JSONPatch{op: `add`, path: `/metadata/labels/` + jsonpatch.escapeKey(`a.b/c`), value: `d`}, JSONPatch{op: `move`, from: `/data/key`, path: `/data/moved`}]"
                    ),
                    ""
                ),
                (
                    "tests",
                    Mutations(
                        "[JSONPatch{op: `add`, path: `/data/a`, value: `b`}, JSONPatch{op: `test`, path: `/data/key`, value: `other`}]"
                    ),
                    ""
                ),
                (
                    "in-order",
                    $"'variables':[{{'name':'size','expression':'string(size(object.data))'}}],{Mutations(AddsKey, "Object{data: {`size`: string(size(object.data)), `home`: namespaceObject.metadata.name}}")}",
                    ""
                ),
                (
                    "variable",
                    $"'variables':[{{'name':'data','expression':'{{`a`: object.data.key}}'}}],{Mutations("Object{data: variables.data}")}",
                    ""
                ),
                (
                    "unmatched",
                    $"'matchConditions':[{{'name':'a','expression':'oldObject != null'}}],{Mutations(AddsKey)}",
                    ""
                ),
                ("fails", Mutations(Broken), ""),
                ("ignores", $"'failurePolicy':'Ignore',{Mutations(Broken, AddsKey)}", ""),
                ("misnamed", Mutations("Object{metadata: Object.spec{labels: {`a`: `b`}}}"), ""),
                ("misspelt", Mutations("Object{dta: {`a`: `b`}}"), ""),
                (
                    "selected",
                    copies,
                    "'paramRef':{'selector':{'matchLabels':{'limit':'yes'}},'parameterNotFoundAction':'Deny'}"
                ),
                ("unneeded", copies, "'paramRef':{'name':'none','parameterNotFoundAction':'Allow'}"),
                ("required", copies, "'paramRef':{'name':'none','parameterNotFoundAction':'Deny'}"),
                ("again.a", $"'reinvocationPolicy':'IfNeeded',{counts}", ""),
                ("again.b", Mutations(AddsKey), ""),
                ("once.a", counts, ""),
                ("once.b", Mutations(AddsKey), ""),
                ("z-last", Mutations(AddsKey), ""),
            ];
            foreach (var name in (string[])["one", "two"])
                await run.SendAsync(
                    "POST",
                    "/api/v1/~/secrets",
                    Json($"{{'metadata':{{'name':'{name}','labels':{{'limit':'yes'}}}}}}")
                );
            foreach (var (name, policy, binding) in cases)
                await run.Registrations.MutatingPolicyAsync(name, "mutations", policy, binding);
            await run.UntilAsync(ConfigMap("probe", "z-last"), response => response.Body.At("data.added") is not null);
            await run.UntilAsync(ConfigMap("probe", "selected"), response => response.Body.At("data.two") is not null);
            foreach (var name in cases.Select(each => each.Name.Split('.')[0]).Distinct())
                await run.SendAsync("POST", Maps, ConfigMap(name, name));
            await run.SendAsync("PATCH", $"{Maps}/unmatched", Json("{'data':{'key':'2'}}"));
            await run.SendAsync("DELETE", $"{Maps}/z-last");
        });

    [CondaFact(ReferenceApiServer.Program)]
    public Task Lists_of_pods_merge_alike() => Transcript.AssertSameAsync(reference, "sidecars", async run =>
        {
            (string Name, string Expression)[] cases =
            [
                (
                    "sidecar",
                    "Object{spec: Object.spec{initContainers: [Object.spec.initContainers{name: `mesh`, image: `mesh:1`, restartPolicy: `Always`}]}}"
                ),
                (
                    "each",
                    "Object{spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, env: [Object.spec.containers.env{name: `A`, value: `b`}]})}}"
                ),
                (
                    "atomic",
                    "Object{spec: Object.spec{containers: [Object.spec.containers{name: `main`, args: [`a`]}]}}"
                ),
                (
                    "appends",
                    "[JSONPatch{op: `add`, path: `/spec/containers/-`, value: Object.spec.containers{name: `more`, image: `more`, args: [`a`]}}]"
                ),
            ];
            foreach (var (name, expression) in cases)
                await run.Registrations.MutatingPolicyAsync(name, "sidecars", Mutations(expression), resource: "pods");
            await run.Registrations.MutatingPolicyAsync("z-loaded", "sidecars", Mutations(AddsKey));
            await run.UntilAsync(ConfigMap("probe", "z-loaded"), response =>
                response.Body.At("data.added") is not null
            );
            foreach (var (name, _) in cases)
                await run.SendAsync("POST", "/api/v1/~/pods?dryRun=All", Labelled(Samples.Pod(name), name));
        });

    [CondaFact(ReferenceApiServer.Program)]
    public Task The_same_fields_are_invalid() => Transcript.AssertSameAsync(reference, "invalid-mutations", async run =>
        {
            var valid = $"'matchConstraints':{{'resourceRules':[{Rule("configmaps")}]}},'reinvocationPolicy':'Never'";
            (string Kind, string Spec)[] cases =
            [
                (MutatingPolicies, ""),
                (
                    MutatingPolicies,
                    $"'matchConstraints':{{'resourceRules':[{Rule("configmaps", "DELETE")}]}},'reinvocationPolicy':'x',{Mutations(AddsKey)}"
                ),
                (
                    MutatingPolicies,
                    $"{valid},'mutations':[{{}},{{'patchType':'x'}},{{'patchType':'JSONPatch','applyConfiguration':{{'expression':'Object{{}}'}}}}]"
                ),
                (
                    MutatingPolicies,
                    $"{valid},{Mutations("1", "[1]", "Other{}", "Object.spec{}", "[JSONPatch{op: 1}]", "[JSONPatch{typo: `a`}]", "")}"
                ),
                (MutatingBindings, ""),
                (
                    MutatingBindings,
                    $"'policyName':'a','matchResources':{{'resourceRules':[{Rule("configmaps", "DELETE")}]}}"
                ),
            ];
            foreach (var (kind, spec) in cases)
            {
                var response = await run.Api.SendAsync(
                    "POST",
                    $"{BetaRoot}/{kind}?dryRun=All",
                    Object("invalid", "spec", JsonNode.Parse(Json($"{{{spec}}}")))
                );
                var fields = (response.Body["details"]?["causes"]?.AsArray() ?? []).Select(each => each?.At("field"));
                run.Record(spec, $"{response.Code} {string.Join(' ', fields.Distinct().Order())}");
            }
        });

    [Fact]
    public async Task Both_versions_are_one_object_and_it_mutates_what_orch_and_controllers_create()
    {
        await using var server = await TestApiServer.StartAsync();
        const string Pins = "Object{spec: Object.spec{hostnameOverride: `pinned.example`}}";
        await server.OrchApplyAsync(
            Json(
                $"{{'apiVersion':'admissionregistration.k8s.io/v1','kind':'MutatingAdmissionPolicy','metadata':{{'name':'p'}},'spec':{{'matchConstraints':{{'resourceRules':[{Rule("pods", "CREATE")}]}},'reinvocationPolicy':'Never',{Mutations(Pins)}}}}}"
            )
        );
        await server.Api.PostAsync(
            $"{Root}/{MutatingBindings}",
            Json("{'metadata':{'name':'p'},'spec':{'policyName':'p'}}")
        );

        var applied = Assert.IsType<Pod>(Assert.Single((await server.OrchApplyAsync(Samples.Pod("a"))).Stored));
        var planned = applied with
        {
            Metadata = new() { Name = "b", Namespace = "default" },
            Spec = applied.Spec with { OtherFields = null },
        };
        var (admitted, rejection) = await server.Pipeline.AdmitPlannedAsync(
            "replicaset-controller",
            planned,
            dryRun: false,
            CancellationToken.None
        );

        Assert.Equal(
            ("pinned.example", "pinned.example", null),
            (applied.Hostname(), ((Pod)admitted).Hostname(), rejection)
        );
        foreach (
            var (root, kind) in new[] { Root, BetaRoot }.SelectMany(root =>
                new[] { (root, MutatingPolicies), (root, MutatingBindings) }
            )
        )
            Assert.Equal(root["/apis/".Length..], (await server.Api.GetAsync($"{root}/{kind}/p")).At("apiVersion"));
    }

    [Theory]
    [InlineData("[JSONPatch{op: `add`, path: `/dta`, value: {`a`: `b`}}]", "unknown field \"dta\"")]
    [InlineData("[JSONPatch{op: `replace`, path: `/metadata/namespace`, value: `other`}]", "cannot be changed")]
    [InlineData("Object{data: {`a`: dyn(duration(`1s`))}}", "has no JSON form")]
    [InlineData(
        "Object{data: dyn([[0,0,0,0,0,0,0,0]].map(a,[a,a,a,a,a,a,a,a]).map(a,[a,a,a,a,a,a,a,a]).map(a,[a,a,a,a,a,a,a,a]).map(a,[a,a,a,a,a,a,a,a]).map(a,[a,a,a,a,a,a,a,a]).map(a,[a,a,a,a,a,a,a,a]).map(a,[a,a,a,a,a,a,a,a]))}",
        "cost limit"
    )]
    public async Task A_mutation_that_cannot_be_applied_fails_closed(string expression, string message)
    {
        await using var server = await TestApiServer.StartAsync();
        await new Registrations(server.Api).MutatingPolicyAsync("p", "default", Mutations(expression));

        var response = await server.Api.SendAsync("POST", Samples.ConfigMaps, ConfigMap("a", "p"));

        Assert.Equal(403, response.Code);
        Assert.Contains(message, response.Body.At("message"), StringComparison.Ordinal);
    }

    static string Labelled(string json, string label)
    {
        var parsed = JsonNode.Parse(json)!;
        parsed["metadata"]!["labels"]![label] = "yes";
        return parsed.ToJsonString();
    }
}
