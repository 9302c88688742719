using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Tests.ServerSideApply;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiMachinery.Tests.Patching;

/// <summary>Every patch here is compared with the real API server by <see cref="ComparedObject"/>.</summary>
[Collection(nameof(ReferenceServer))]
public sealed class PatchReferenceTests(ReferenceServer server)
{
    [CondaTheory(ReferenceApiServer.Program)]
    [InlineData(200, "null")]
    [InlineData(200, "[{'op':'add','path':'/metadata/labels/x.io~1y','value':'1'}]")]
    [InlineData(
        200,
        "[{'op':'add','path':'/metadata/finalizers/-1','value':'a/z'},{'op':'remove','path':'/metadata/finalizers/-2'}]"
    )]
    [InlineData(
        200,
        "[{'op':'add','path':'/metadata/finalizers/2','value':'a/z'},{'op':'add','path':'/metadata/finalizers/-','value':'a/y'}]"
    )]
    [InlineData(200, "[{'op':'replace','path':'/metadata/labels/missing','value':'1'}]")]
    [InlineData(
        200,
        "[{'op':'test','path':'/spec/missing','value':null},{'op':'test','path':'/spec/replicas','value':1}]"
    )]
    [InlineData(
        200,
        "[{'op':'copy','from':'/metadata/labels','path':'/metadata/annotations'},{'op':'remove','path':'/metadata/labels/a'}]"
    )]
    [InlineData(200, "[{'op':'copy','from':'/spec/missing','path':'/metadata/labels'}]")]
    [InlineData(200, "[{'op':'move','from':'/metadata/finalizers/0','path':'/metadata/finalizers/1'}]")]
    [InlineData(200, "[{'op':'add','path':'/metadata/labels'}]")]
    [InlineData(422, "[{'op':'add','path':'/metadata/finalizers/3','value':'a/z'}]")]
    [InlineData(422, "[{'op':'add','path':'/metadata/annotations/a','value':'1'}]")]
    [InlineData(422, "[{'op':'add','path':'','value':{}}]")]
    [InlineData(422, "[{'op':'remove','path':'/metadata/labels/missing'}]")]
    [InlineData(422, "[{'op':'replace','path':'/metadata/finalizers/-','value':'a/z'}]")]
    [InlineData(422, "[{'op':'move','from':'/spec','path':'/spec/template'}]")]
    [InlineData(422, "[{'op':'test','path':'/spec/replicas','value':'1'}]")]
    [InlineData(422, "[{'op':'test','path':'','value':{}}]")]
    [InlineData(422, "[{'op':'merge','path':'/spec'}]")]
    [InlineData(422, "[{'op':'remove'}]")]
    [InlineData(422, "[null]")]
    [InlineData(400, "[1]")]
    [InlineData(400, "{}")]
    public async Task Json_patch(int code, string patch) =>
        Assert.Equal(code, await (await DeploymentAsync()).WriteAsync(Verb.JsonPatch, patch));

    [CondaFact(ReferenceApiServer.Program)]
    public async Task A_JSON_patch_can_replace_the_root_and_has_limits()
    {
        var deployment = await DeploymentAsync();
        var root = deployment.Named(ComparedObject.Json(FieldTrackingTests.Deployment("")));
        var replace = new JsonObject
        {
            ["op"] = "replace",
            ["path"] = "",
            ["value"] = root,
        };
        Assert.Equal(200, await deployment.WriteAsync(new(Verb.JsonPatch, new JsonArray(replace))));

        var tests = Enumerable.Repeat("{'op':'test','path':'/a','value':null}", 10_000);
        Assert.Equal(200, await deployment.WriteAsync(Verb.JsonPatch, $"[{string.Join(',', tests)}]"));
        Assert.Equal(413, await deployment.WriteAsync(Verb.JsonPatch, $"[{string.Join(',', tests)},{{}}]"));
        var doublings = Enumerable.Range(0, 20).Select(i => $"{{'op':'copy','from':'/spec','path':'/spec/c{i}'}}");
        Assert.Equal(422, await deployment.WriteAsync(Verb.JsonPatch, $"[{string.Join(',', doublings)}]"));
    }

    [CondaTheory(ReferenceApiServer.Program)]
    [InlineData(
        200,
        "{'metadata':{'labels':{'a':null,'b':'1'},'annotations':{'a':null,'b':'1'},'finalizers':['a/z']}}"
    )]
    [InlineData(
        200,
        "{'spec':{'template':{'spec':{'containers':[{'name':'b','image':'b','resources':{'limits':{'cpu':null}}}]}}}}"
    )]
    [InlineData(400, "[]")]
    [InlineData(400, "1")]
    [InlineData(400, "null")]
    public async Task Merge_patch(int code, string patch) =>
        Assert.Equal(code, await (await DeploymentAsync()).WriteAsync(Verb.MergePatch, patch));

    [CondaTheory(ReferenceApiServer.Program)]
    [InlineData(200, "null")]
    [InlineData(200, "{'metadata':{'finalizers':['a/z','a/b','a/z']}}")]
    [InlineData(200, "{'metadata':{'$deleteFromPrimitiveList/finalizers':['a/a','a/z']}}")]
    [InlineData(200, "{'metadata':{'$setElementOrder/finalizers':['a/b','a/a']}}")]
    [InlineData(200, "{'metadata':{'labels':{'$patch':'delete'},'annotations':{'$patch':'replace','a':'b'}}}")]
    [InlineData(200, "{'spec':{'strategy':{'$retainKeys':['type'],'type':'Recreate'}}}")]
    [InlineData(400, "{'spec':{'strategy':{'$retainKeys':[],'type':'Recreate'}}}")]
    [InlineData(400, "{'spec':{'strategy':{'$retainKeys':'type'}}}")]
    [InlineData(400, "{'metadata':{'$setElementOrder':[]}}")]
    [InlineData(400, "{'metadata':{'$deleteFromPrimitiveList':[]}}")]
    [InlineData(400, "[]")]
    [InlineData(500, "{'metadata':{'finalizers':[1]}}")]
    [InlineData(500, "{'spec':{'$patch':'merge'}}")]
    public async Task Strategic_patch(int code, string patch) =>
        Assert.Equal(code, await (await DeploymentAsync()).WriteAsync(Verb.StrategicPatch, patch));

    [CondaTheory(ReferenceApiServer.Program)]
    [InlineData("XABC", "'env':[{'name':'X'}]")]
    [InlineData("BCA", "'env':[{'name':'C'},{'name':'A'}]")]
    [InlineData("XABC", "'env':[{'name':'X','value':'1'},{'name':'X','value':'2'}]")]
    [InlineData("X", "'env':[{'$patch':'replace'},{'name':'X'}]")]
    [InlineData(
        "ACX",
        "'env':[{'name':'X'},{'name':'B','$patch':'delete'}],'$setElementOrder/env':[{'name':'A'},{'name':'X'}]"
    )]
    [InlineData("BCA", "'$setElementOrder/env':[{'name':'C'},{'name':'A'}]")]
    [InlineData(null, "'env':[{'value':'1'}]")]
    [InlineData(null, "'env':[{'$patch':'delete'}]")]
    [InlineData(null, "'env':[{'name':'A'},{'name':'B'}],'$setElementOrder/env':[{'name':'B'},{'name':'A'}]")]
    public async Task A_strategic_patch_orders_elements(string? names, string fields)
    {
        var deployment = await DeploymentAsync();
        var code = await deployment.WriteAsync(
            Verb.StrategicPatch,
            "{'spec':{'template':{'spec':{'containers':[{'name':'a'," + fields + "}]}}}}"
        );
        var env = deployment.Live!["spec"]!["template"]!["spec"]!["containers"]![0]!["env"]!.AsArray();
        Assert.Equal(names, code == 200 ? string.Concat(env.Select(each => each!["name"])) : null);
    }

    async Task<ComparedObject> DeploymentAsync()
    {
        var deployment = new ComparedObject(await server.HttpAsync(), ComparedObject.Kind("Deployment"));
        var created = ComparedObject.Json(
            FieldTrackingTests.Deployment(",'env':[{'name':'A'},{'name':'B'},{'name':'C'}]")
        )!;
        created["metadata"] = ComparedObject.Json("{'labels':{'a':'b'},'finalizers':['a/a','a/b']}");
        Assert.Equal(201, await deployment.WriteAsync(new(Verb.Create, deployment.Named(created), "creator")));
        return deployment;
    }
}
