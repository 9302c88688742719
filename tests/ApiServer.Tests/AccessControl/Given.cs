using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Rbac;
using Orchestrator.ApiServer.ServiceAccounts;
using Orchestrator.Reconcile.ServiceAccounts;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.AccessControl;

static class Given
{
    public const string RbacApi = "/apis/rbac.authorization.k8s.io/v1";

    /// <summary>With the default roles and accounts, and their controllers.</summary>
    public static async Task<TestApiServer> ServerAsync(Action<IServiceCollection>? configure = null)
    {
        var server = await TestApiServer.StartAsync(configure: configure);
        await server.Api.CreateNamespaceAsync("kube-system");
        await server.Api.CreateNamespaceAsync("kube-public");
        server.Lead(typeof(DefaultPolicy), typeof(RoleAggregation), typeof(AccountController));
        await Eventually.HoldsAsync(
            () =>
                TokenMount.IsEnabled(server.Store.Current)
                && RbacPolicy.RulesOf(server.Store.Current.Find(new(RbacPolicy.ClusterRole, "", "admin"))).Length > 0,
            "the default roles"
        );
        return server;
    }

    /// <summary>JSON may be written with single quotes here.</summary>
    public static string Json(string text) => text.Replace('\'', '"');

    public static Task<JsonObject> BindAsync(
        this ApiClient api,
        string user,
        string clusterRole,
        string @namespace = ""
    ) =>
        api.PostAsync(
            @namespace.Length == 0
                ? $"{RbacApi}/clusterrolebindings"
                : $"{RbacApi}/namespaces/{@namespace}/rolebindings",
            Binding($"{user}-{clusterRole}", user, clusterRole)
        );

    public static async Task GrantAsync(this ApiClient api, string user, string rules, string @namespace = "")
    {
        var role = await api.PostAsync(
            $"{RbacApi}/clusterroles",
            Json($"{{'metadata':{{'generateName':'granted-'}},'rules':[{rules}]}}")
        );
        await api.BindAsync(user, $"{role.At("metadata.name")}", @namespace);
    }

    public static string Binding(string name, string user, string role, string kind = "ClusterRole") =>
        Json(
            $"{{'metadata':{{'name':'{name}'}},'roleRef':{{'kind':'{kind}','name':'{role}'}},'subjects':[{{'kind':'User','name':'{user}'}}]}}"
        );

    /// <summary>A client that impersonates through another one, which stays as it is.</summary>
    public static ApiClient As(this ApiClient api, string user, params (string Name, string Value)[] headers) =>
        new(
            new HttpClient(new Forwarding(api.Http, [("Impersonate-User", user), .. headers]))
            {
                BaseAddress = api.Http.BaseAddress,
            }
        );

    public static ApiClient WithToken(this ApiClient api, string token, params (string Name, string Value)[] headers) =>
        new(
            new HttpClient(new Forwarding(api.Http, [("Authorization", $"Bearer {token}"), .. headers]))
            {
                BaseAddress = api.Http.BaseAddress,
            }
        );

    public static Task<ApiResponse> WhoAmIAsync(this ApiClient api) =>
        api.SendAsync("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", "{}");

    public static async Task<string> TokenAsync(this ApiClient api, string accountPath, string spec = "{}") =>
        $"{(await api.PostAsync($"{accountPath}/token", Json($"{{'spec':{spec}}}"))).At("status.token")}";

    sealed class Forwarding(HttpClient inner, (string Name, string Value)[] headers) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            var copy = new HttpRequestMessage(request.Method, request.RequestUri) { Content = request.Content };
            foreach (var (name, value) in headers)
                copy.Headers.TryAddWithoutValidation(name, value);
            return inner.SendAsync(copy, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        }
    }
}
