using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.ApiServer.Aggregation;
using Orchestrator.Contracts.Security;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Hooks.Registrations;

namespace Orchestrator.ApiServer.Tests.Hooks;

public sealed class ApiServiceTests : IAsyncLifetime
{
    const string Services = "/apis/apiregistration.k8s.io/v1/apiservices";
    const string Widgets = "/apis/example.com/v1/widgets";
    const string Settings = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication";

    TestApiServer _server = null!; // set before each test
    TestWebhook _extension = null!;

    ApiClient Api => _server.Api;

    public async Task InitializeAsync()
    {
        (_server, _extension) = (await TestApiServer.StartAsync(), await TestWebhook.StartAsync(serve: ServeAsync));
        await Api.CreateNamespaceAsync("kube-system");
        _server.Lead(typeof(FrontProxyPublisher));
    }

    public async Task DisposeAsync()
    {
        await _extension.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task An_authorized_request_is_proxied_with_its_callers_identity_only()
    {
        await ConnectAsync("example.com", "v1");
        using var agent = _server.ClientAs("agent");
        Api.Http.DefaultRequestHeaders.Add("X-Remote-User", "other");
        Api.Http.DefaultRequestHeaders.Add("x-remote-group9", "other");

        var echo = await Api.PostAsync($"{Widgets}/a%2Fb?c=d", "text");

        Assert.Equal(($"{Widgets}/a%252Fb?c=d", "text"), (echo.At("target"), echo.At("body")));
        Assert.Equal(
            "x-remote-group1=system:authenticated x-remote-group=system:masters x-remote-user=admin",
            echo.At("identity")
        );
        var authority = X509Certificate2.CreateFromPem(
            (await Api.GetAsync(Settings)).At("data.requestheader-client-ca-file")
        );
        using var chain = new X509Chain { ChainPolicy = OfflineChain.Policy([authority]) };
        Assert.True(chain.Build(X509Certificate2.CreateFromPem(echo.At("certificate"))));
        Assert.Equal(403, (await agent.SendAsync("GET", Widgets)).Code);
        Assert.Equal(502, (await Api.SendAsync("GET", $"{Widgets}/moved")).Code);
        using var watch = await Api.WatchAsync($"{Widgets}?watch=1");
        Assert.Equal("ADDED", (await watch.NextAsync()).Type);
    }

    [CondaFact("kubectl")]
    public async Task Kubectl_discovers_its_resources_while_it_is_available()
    {
        await ConnectAsync("example.com", "v1");
        Assert.Equal(
            "widget.example.com/one",
            (await _server.KubectlAsync("get", "wd", "-o", "name")).Succeeded().Output.Trim()
        );
        Assert.Equal("v1", (await Api.GetAsync("/apis/example.com")).At("preferredVersion.version"));

        await Api.SendAsync("DELETE", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/hook");
        await HasReasonAsync("v1.example.com", "MissingEndpoints");

        Assert.Equal(503, (await Api.SendAsync("GET", Widgets)).Code);
        var discovery = await Api.SendAsync(
            "GET",
            "/apis",
            accept: "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
        );
        Assert.Equal("Stale", discovery.Body["items"]!.AsArray()[^1]!.At("versions.0.freshness"));
    }

    [Fact]
    public async Task It_can_replace_the_metrics_API_but_no_stored_one()
    {
        const string Nodes = "/apis/metrics.k8s.io/v1beta1/nodes";
        await ConnectAsync("metrics.k8s.io", "v1beta1");
        Assert.Equal("WidgetList", (await Api.GetAsync(Nodes)).At("kind"));

        await Api.SendAsync("DELETE", $"{Services}/v1beta1.metrics.k8s.io");

        Assert.Equal("NodeMetricsList", (await Api.GetAsync(Nodes)).At("kind"));
        Assert.Equal(422, (await Api.SendAsync("POST", Services, ApiService("apps", "v1"))).Code);
    }

    /// <summary>kube-scheduler is built on the library of extension servers, and says whom it has authenticated.</summary>
    [CondaFact("kube-scheduler")]
    public async Task A_real_server_authenticates_the_user_and_each_group()
    {
        await _extension.PublishAsync(Api);
        var port = _extension.Port;
        await _extension.DisposeAsync();
        _extension = await TestWebhook.StartAsync();
        await Api.PostAsync(Services, ApiService("example.com", "v1", "'insecureSkipTLSVerify':true"));
        await Api.PatchAsync(
            $"{Services}/v1.example.com/status",
            Json("{'status':{'conditions':[{'type':'Available','status':'True'}]}}")
        );
        await Api.PostAsync(
            "/apis/rbac.authorization.k8s.io/v1/clusterroles",
            Json(
                "{'metadata':{'name':'r'},'rules':[{'apiGroups':['example.com'],'resources':['*'],'verbs':['*']},{'nonResourceURLs':['*'],'verbs':['*']}]}"
            )
        );
        await Api.PostAsync(
            "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
            Json(
                "{'metadata':{'name':'r'},'roleRef':{'kind':'ClusterRole','name':'r'},'subjects':[{'kind':'Group','name':'third'}]}"
            )
        );
        var config = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(
                config,
                Json(
                    $$$"""
                    {'kind':'Config','apiVersion':'v1','current-context':'c','contexts':[{'name':'c','context':{'cluster':'c','user':'c'}}],
                     'users':[{'name':'c','user':{'token':'user'}}],
                     'clusters':[{'name':'c','cluster':{'server':'{{{_server.Url}}}','insecure-skip-tls-verify':true}}]}
                    """
                )
            );
            await using var real = RunningProgram.Start([
                CondaPrograms.PathOf("kube-scheduler"),
                "--bind-address=127.0.0.1",
                $"--secure-port={port}",
                "--leader-elect=false",
                $"--kubeconfig={config}",
                $"--authentication-kubeconfig={config}",
                $"--authorization-kubeconfig={config}",
            ]);
            await Eventually.HoldsAsync(
                async () => (await Api.SendAsync("GET", Widgets)).Code == 404,
                "the server to trust the proxy",
                () => real.Output
            );

            // It has no such path, which it tells only to a caller whom it has authorized itself.
            var result = await _server.KubectlAsync(
                "get",
                "--raw",
                Widgets,
                "--as=someone",
                "--as-group=first",
                "--as-group=second",
                "--as-group=third"
            );
            Assert.Contains("(NotFound)", result.Error, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(config);
        }
    }

    static string ApiService(string group, string version, string? trust = null) =>
        Json(
            $$"""
            {'metadata':{'name':'{{version}}.{{group}}'},'spec':{'group':'{{group}}','version':'{{version}}','groupPriorityMinimum':1,
             'versionPriority':1,'service':{'namespace':'default','name':'hook'},{{trust
                ?? $"'caBundle':'{TestWebhook.Bundle()}'"}} } }
            """
        );

    async Task ConnectAsync(string group, string version)
    {
        _server.Lead(typeof(ApiServiceAvailability));
        await Api.PostAsync(Services, ApiService(group, version));
        await HasReasonAsync($"{version}.{group}", "ServiceNotFound");
        await _extension.PublishAsync(Api);
        await HasReasonAsync($"{version}.{group}", "Passed");
    }

    Task HasReasonAsync(string name, string reason) =>
        Eventually.HoldsAsync(
            async () => (await Api.GetAsync($"{Services}/{name}")).At("status.conditions.0.reason") == reason,
            reason
        );

    static async Task ServeAsync(HttpContext http)
    {
        var (request, response) = (http.Request, http.Response);
        response.ContentType = ApiClient.Json;
        if (request.Path == $"{Widgets}/moved")
            response.Redirect("/");
        var identity = request
            .Headers.Select(each => $"{each.Key.ToLowerInvariant()}={each.Value}")
            .Where(each =>
                each.StartsWith("x-remote", StringComparison.Ordinal)
                || each.StartsWith("authorization", StringComparison.Ordinal)
            );
        await response.WriteAsync(
            request switch
            {
                { Method: "POST" } => JsonSerializer.Serialize(
                    new
                    {
                        target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget,
                        body = await new StreamReader(request.Body).ReadToEndAsync(),
                        identity = string.Join(' ', identity.Order(StringComparer.Ordinal)),
                        certificate = http.Connection.ClientCertificate?.ExportCertificatePem(),
                    }
                ),
                { QueryString.Value: "?watch=1" } => Json("{'type':'ADDED','object':{}}\n"),
                _ when request.Path.Value.Count('/') == 3 => Json(
                    "{'resources':[{'name':'widgets','kind':'Widget','shortNames':['wd'],'verbs':['list']},{'name':'pods/load','kind':'Load'}]}"
                ),
                _ => Json("{'kind':'WidgetList','apiVersion':'example.com/v1','items':[{'metadata':{'name':'one'}}]}"),
            }
        );
        if (request.Query.ContainsKey("watch"))
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
    }
}
