using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Access;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Hooks.Registrations;

namespace Orchestrator.ApiServer.Tests.Hooks;

public sealed class PolicyTests
{
    [Fact]
    public async Task Failures_and_annotations_go_to_the_audit_log()
    {
        ConcurrentQueue<string> lines = [];
        await using var server = await TestApiServer.StartAsync(configure: services =>
            services.AddSingleton<AuditSink>(lines.Enqueue)
        );
        await new Registrations(server.Api).PolicyAsync(
            "p",
            "default",
            Json(
                "{'variables':[{'name':'cycle','expression':'dyn(variables).cycle'}],'validations':[{'expression':'variables.cycle'}],'auditAnnotations':[{'key':'k','valueExpression':'request.name'}]}"
            ),
            Json("{'validationActions':['Audit']}")
        );

        await server.Api.PostAsync(Samples.ConfigMaps, ConfigMap("audited", "p"));

        var line = await Eventually.GetAsync(
            () => lines.FirstOrDefault(each => each.Contains("audited", StringComparison.Ordinal)),
            "the audit event"
        );
        var annotations = JsonNode.Parse(line)!["annotations"]!;
        Assert.Equal("audited", annotations.At("p/k"));
        Assert.Contains(
            "nested more than",
            $"{annotations["validation.policy.admission.k8s.io/validation_failure"]}",
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Parameters_need_the_right_to_read_them()
    {
        const string Rbac = "/apis/rbac.authorization.k8s.io/v1";
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync(
            $"{Rbac}/clusterroles",
            Json(
                $"{{'metadata':{{'name':'r'}},'rules':[{{'apiGroups':['*'],'resources':['configmaps','{Policies}','{Bindings}'],'verbs':['*']}}]}}"
            )
        );
        await server.Api.PostAsync(
            $"{Rbac}/clusterrolebindings",
            Json(
                "{'metadata':{'name':'r'},'roleRef':{'kind':'ClusterRole','name':'r'},'subjects':[{'kind':'User','name':'author'}]}"
            )
        );
        server.Api.Http.DefaultRequestHeaders.Add("Impersonate-User", "author");

        await CreateAsync("ConfigMap");

        Assert.Contains(
            "spec.paramKind",
            (await Assert.ThrowsAsync<HttpRequestException>(() => CreateAsync("Secret"))).Message,
            StringComparison.Ordinal
        );

        Task CreateAsync(string kind) =>
            new Registrations(server.Api).PolicyAsync(
                kind.ToLowerInvariant(),
                "default",
                Json($"{{'paramKind':{{'apiVersion':'v1','kind':'{kind}'}},'validations':[{{'expression':'true'}}]}}"),
                Json("{'paramRef':{'name':'a','parameterNotFoundAction':'Allow'}}")
            );
    }
}
