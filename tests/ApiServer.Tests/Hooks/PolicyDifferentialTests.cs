using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Hooks.Registrations;

namespace Orchestrator.ApiServer.Tests.Hooks;

[Collection(ReferenceServerUsers.Collection)]
public sealed class PolicyDifferentialTests(ReferenceServer reference)
{
    const string Maps = "/api/v1/~/configmaps";
    const string Never = "'validations':[{'expression':'false'}]";

    [CondaFact(ReferenceApiServer.Program)]
    public Task Policies_decide_alike() => Transcript.AssertSameAsync(reference, "policies", async run =>
        {
            const string Broken = "'validations':[{'expression':'object.missing == 1'}]";
            const string Limited =
                "'paramKind':{'apiVersion':'v1','kind':'ConfigMap'},'validations':[{'expression':'object.data.key == params.data.key'}]";
            (string Name, string Policy, string Binding)[] cases =
            [
                ("warns", Never, "'validationActions':['Warn','Audit']"),
                ("audits", Never, "'validationActions':['Audit']"),
                (
                    "reason",
                    "'validations':[{'expression':'true'},{'expression':'false','reason':'Forbidden','message':'no'}]",
                    ""
                ),
                (
                    "message",
                    "'validations':[{'expression':'false','messageExpression':'request.operation + namespaceObject.metadata.name'}]",
                    ""
                ),
                (
                    "fallback",
                    "'validations':[{'expression':'false','message':'plain','messageExpression':'string(object.missing)'}]",
                    ""
                ),
                ("fails", Broken, ""),
                ("ignores", $"{Broken},'failurePolicy':'Ignore'", ""),
                ("fails-softly", Broken, "'validationActions':['Warn']"),
                ("unmatched", $"{Never},'matchConditions':[{{'name':'a','expression':'oldObject != null'}}]", ""),
                ("excluded", Never, $"'matchResources':{{'excludeResourceRules':[{Rule("configmaps", "CREATE")}]}}"),
                (
                    "variables",
                    "'variables':[{'name':'unused','expression':'object.missing'},{'name':'a','expression':'int(object.data.key)'},{'name':'b','expression':'variables.a + 1'}],'validations':[{'expression':'variables.b == 2'}]",
                    ""
                ),
                (
                    "bad-variable",
                    "'variables':[{'name':'a','expression':'object.missing'}],'validations':[{'expression':'variables.a == 2'}]",
                    ""
                ),
                ("named", Limited, "'paramRef':{'name':'one','parameterNotFoundAction':'Deny'}"),
                (
                    "selected",
                    Limited,
                    "'paramRef':{'selector':{'matchLabels':{'limit':'yes'}},'parameterNotFoundAction':'Deny'}"
                ),
                ("optional", Limited, "'paramRef':{'name':'none','parameterNotFoundAction':'Allow'}"),
                (
                    "required",
                    Limited,
                    "'paramRef':{'name':'one','namespace':'default','parameterNotFoundAction':'Deny'}"
                ),
                ("last", Never, ""),
            ];
            await run.SendAsync("POST", Maps, ConfigMap("one", "limit"));
            await run.SendAsync("POST", Maps, Samples.ConfigMap("two", "2", Json(",'labels':{'limit':'yes'}")));
            foreach (var (name, policy, binding) in cases)
                await run.Registrations.PolicyAsync(name, "policies", Json($"{{{policy}}}"), Json($"{{{binding}}}"));
            await run.UntilAsync(ConfigMap("probe", "last"), response => response.Code == 422);
            await run.UntilAsync(ConfigMap("probe", "selected"), response =>
                response.Text.Contains("failed expression", StringComparison.Ordinal)
            );
            foreach (var (name, _, _) in cases)
                await run.SendAsync("POST", Maps, ConfigMap(name, name));
            await run.SendAsync("PATCH", $"{Maps}/unmatched", Json("{'data':{'key':'2'}}"));
            await run.SendAsync("DELETE", $"{Maps}/excluded");
        });

    [CondaFact(ReferenceApiServer.Program)]
    public Task Expressions_compile_and_evaluate_alike() =>
        Transcript.AssertSameAsync(reference, "expressions", async run =>
        {
            foreach (var expression in CelCases.Malformed)
                run.Record(
                    expression,
                    await InvalidFieldsAsync(
                        run,
                        Policies,
                        "spec",
                        PolicyWith(JsonSerializer.Serialize(new { validations = new[] { new { expression } } }))
                    )
                );
            string[] all = ["false", .. CelCases.True, .. CelCases.Errors, .. CelCases.Authorizer];
            var validations = all.Select(
                (each, i) => new { expression = $"request.name == 'e{i}' ? ({each}) : true", message = "false" }
            );
            await run.Registrations.PolicyAsync("cel", "expressions", JsonSerializer.Serialize(new { validations }));
            await run.UntilAsync(ConfigMap("e0", "cel"), response => response.Code == 422);
            foreach (var (i, expression) in all.Index())
            {
                var response = await run.Api.SendAsync(
                    "POST",
                    "/api/v1/namespaces/expressions/configmaps?dryRun=All",
                    ConfigMap($"e{i}", "cel")
                );
                run.Record(
                    expression,
                    response.Text.Contains("resulted in error", StringComparison.Ordinal) ? "error" : $"{response.Code}"
                );
            }
        });

    [CondaFact(ReferenceApiServer.Program)]
    public Task The_same_fields_of_configurations_are_invalid() =>
        Transcript.AssertSameAsync(reference, "invalid", async run =>
        {
            string[] webhooks =
            [
                "'name':'short.name','sideEffects':'Some','timeoutSeconds':31,'failurePolicy':'x','matchPolicy':'x','reinvocationPolicy':'x'",
                "'name':null,'sideEffects':null,'admissionReviewVersions':null,'clientConfig':null",
                "'admissionReviewVersions':['v2'],'clientConfig':{'url':'http://127.0.0.1'}",
                "'clientConfig':{'url':'https://a:b@127.0.0.1/?c'}",
                "'clientConfig':{'url':null,'service':{'port':0,'path':'Up'}}",
                "'rules':[{},null,{'operations':['*','GET'],'apiGroups':['*',''],'apiVersions':[''],'resources':['*/*','pods'],'scope':'x'}]",
                "'objectSelector':{'matchLabels':{'a b':'c'},'matchExpressions':[{'key':'a','operator':'Is'},{'key':'a','operator':'In'}]}",
                "'matchConditions':[{},{'name':'a','expression':'1'},{'name':'a','expression':'params.a == 1'}]",
            ];
            foreach (var fields in webhooks)
                run.Record(
                    fields,
                    await InvalidFieldsAsync(
                        run,
                        Mutating,
                        "webhooks",
                        new JsonArray(run.Webhook.Entry("a", Json($"{{{fields}}}")))
                    )
                );
            run.Record(
                "twice",
                await InvalidFieldsAsync(
                    run,
                    Validating,
                    "webhooks",
                    new JsonArray(run.Webhook.Entry("a"), run.Webhook.Entry("a"))
                )
            );
            string[] policies =
            [
                "'paramKind':{},'failurePolicy':'x'",
                "'validations':[{'expression':'request.typo == 1','reason':'x','message':'a\\nb','messageExpression':'1'}]",
                $"{Never},'variables':[{{'name':'a-b','expression':'variables.c'}},{{'name':'c'}}]",
                "'auditAnnotations':[{'key':'a/b','valueExpression':'1'}]",
                $"{Never},'variables':[{{'name':'c','expression':'true'}}],'matchConditions':[{{'name':'a','expression':'variables.c'}}]",
            ];
            foreach (var fields in policies)
                run.Record(fields, await InvalidFieldsAsync(run, Policies, "spec", PolicyWith(Json($"{{{fields}}}"))));
            foreach (
                var spec in (string[])
                    ["{}", "{'policyName':'A','validationActions':['Deny','Warn','x','Deny'],'paramRef':{}}"]
            )
                run.Record(spec, await InvalidFieldsAsync(run, Bindings, "spec", JsonNode.Parse(Json(spec))));
        });

    static JsonNode PolicyWith(string fields)
    {
        var spec = JsonNode.Parse(fields)!;
        spec["matchConstraints"] = JsonNode.Parse(Json($"{{'resourceRules':[{Rule("configmaps")}]}}"));
        return spec;
    }

    static async Task<string> InvalidFieldsAsync(Transcript run, string kind, string field, JsonNode? value)
    {
        var response = await run.Api.SendAsync("POST", $"{Root}/{kind}?dryRun=All", Object("invalid", field, value));
        return $"{response.Code} {string.Join(' ', (response.Body["details"]?["causes"]?.AsArray() ?? []).Select(each => each?.At("field")).Distinct().Order())}";
    }
}
