using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Kubelet;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Streams;

public sealed class NodeProxyTests : RunningPod
{
    const string Rbac = "/apis/rbac.authorization.k8s.io/v1";

    [Fact]
    public async Task Only_the_read_only_endpoints_are_proxied()
    {
        await Server.Api.PostAsync(Samples.Pods, Samples.Pod("unscheduled"));
        (string Method, string Path, int Code, string Text)[] cases =
        [
            ("GET", "n1/proxy/metrics/cadvisor", 200, "/metrics/cadvisor False"),
            ("GET", "https:n1:10250/proxy/stats/summary/?only_cpu_and_memory=true", 200, "/stats/summary True"),
            ("GET", "n1/proxy/pods", 200, """{"kind":"PodList","apiVersion":"v1","metadata":{},"items":[{"""),
            ("GET", "n1:9100/proxy/metrics", 400, "use pods/proxy for port 9100"),
            ("GET", "n2/proxy/metrics", 404, "not found"),
            ("GET", "n1/proxy/exec/default/web/main", 404, "a node serves only /metrics, "),
            ("POST", "n1/proxy/metrics", 405, "MethodNotAllowed"),
        ];
        foreach (var (method, path, code, text) in cases)
        {
            var response = await Server.Api.SendAsync(method, $"/api/v1/nodes/{path}");
            Assert.Equal((path, code), (path, response.Code));
            Assert.Contains(text, response.Text);
            Assert.DoesNotContain("unscheduled", response.Text);
        }

        Assert.Equal(2, Node.Calls.Count);
        Node.Failure = "node n1: this agent's version does not support the request; upgrade it";
        var old = await Server.Api.SendAsync("GET", "/api/v1/nodes/n1/proxy/metrics");
        Assert.Equal((503, $"failed to get /metrics: {Node.Failure}"), (old.Code, old.Body.At("message")));
    }

    [Fact]
    public async Task Each_subresource_opens_its_own_paths_on_the_named_node()
    {
        const string Accounts = "/api/v1/namespaces/default/serviceaccounts";
        string[] paths =
        [
            "/metrics",
            "/metrics/cadvisor",
            "/metrics/resource",
            "/metrics/probes",
            "/stats/summary",
            "/pods",
            "/healthz",
        ];
        (string Name, Range Allowed)[] roles =
        [
            ("metrics", ..4),
            ("stats", 4..5),
            ("pods", 5..6),
            ("healthz", 6..),
            ("proxy", 5..),
            ("log", ..0),
        ];
        foreach (var (name, allowed) in roles)
        {
            var metadata = $$""" "metadata":{"name":"{{name}}"} """;
            await Server.Api.PostAsync(Accounts, $"{{{metadata}}}");
            await Server.Api.PostAsync(
                $"{Rbac}/clusterroles",
                $$"""
                { {{metadata}},
                  "rules":[{"verbs":["get"],"apiGroups":[""],"resources":["nodes/{{name}}"],"resourceNames":["n1"]}] }
                """
            );
            await Server.Api.PostAsync(
                $"{Rbac}/clusterrolebindings",
                $$"""
                { {{metadata}}, "roleRef":{"kind":"ClusterRole","name":"{{name}}"},
                  "subjects":[{"kind":"ServiceAccount","namespace":"default","name":"{{name}}"}] }
                """
            );
            var token =
                $"{(await Server.Api.PostAsync($"{Accounts}/{name}/token", """{"spec":{}}""")).At("status.token")}";
            foreach (var path in paths)
            {
                Assert.Equal(
                    (name, path, paths[allowed].Contains(path) ? 200 : 403),
                    (name, path, await ReviewAsync("n1", path, token))
                );
                Assert.Equal(403, await ReviewAsync("n2", path, token));
            }

            await Server.Api.SendAsync("DELETE", $"{Accounts}/{name}");
            Assert.Equal(401, await ReviewAsync("n1", "/metrics", token));
        }

        Assert.Equal(401, await ReviewAsync("n1", "/pods", ""));
    }

    async Task<int> ReviewAsync(string node, string path, string token)
    {
        var reviews = Server.Services.GetRequiredService<KubeletReviews>();
        var review = await reviews.ReviewAsync(
            node,
            new() { Path = path, BearerToken = token },
            new DefaultHttpContext()
        );
        Assert.Equal(review.Status == 200 && path == "/pods", review.Body.ToStringUtf8().Contains("\"name\":\"web\""));
        return review.Status;
    }
}
