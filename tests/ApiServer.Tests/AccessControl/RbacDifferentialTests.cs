using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.AccessControl.Given;

namespace Orchestrator.ApiServer.Tests.AccessControl;

/// <summary>The same roles and requests on our server and on kube-apiserver.</summary>
[Collection(ReferenceServerUsers.Collection)]
public sealed partial class RbacDifferentialTests(ReferenceServer reference)
{
    const string Reviews = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
    static readonly string[] Verbs = ["get", "list", "create", "*"],
        Groups = ["", "apps", "*"],
        Resources = ["pods", "pods/log", "*/log", "pods/*", "secrets", "*"],
        Names = ["a", "b"],
        Paths = ["/x", "/x/*", "/x/y", "*"];

    [CondaFact(ReferenceApiServer.Program)]
    public async Task The_default_roles_and_bindings_are_the_same()
    {
        await using var server = await ServerAsync();
        var upstream = await UpstreamAsync();
        foreach (var plural in (string[])["clusterroles", "clusterrolebindings", "roles", "rolebindings"])
            Assert.Equal(await DefaultsAsync(upstream, plural), await DefaultsAsync(server.Api, plural));

        // No controller aggregates upstream's roles here.
        var state = server.Store.Current;
        string[] parts =
        [
            "system:aggregate-to-admin",
            "orchestrator:log-purger",
            "system:aggregate-to-edit",
            "orchestrator:volume-editor",
            "orchestrator:route-editor",
            "orchestrator:certificate-editor",
            "system:aggregate-to-view",
            "orchestrator:metrics-reader",
            "orchestrator:volume-viewer",
            "orchestrator:route-viewer",
            "orchestrator:certificate-viewer",
        ];
        foreach (var role in (string[])["admin", "edit", "view"])
            Assert.Equal(
                parts[Array.IndexOf(parts, $"system:aggregate-to-{role}")..].SelectMany(RulesOf).Distinct().Order(),
                RulesOf(role).Order()
            );

        IEnumerable<string> RulesOf(string name) =>
            RbacPolicy
                .RulesOf(state.Find(new ResourceKey(RbacPolicy.ClusterRole, "", name)))
                .Select(rule => JsonSerializer.Serialize(rule));

        static async Task<List<string>> DefaultsAsync(ApiClient api, string plural) =>
            [
                .. from item in (await api.GetAsync($"{RbacApi}/{plural}?labelSelector=kubernetes.io/bootstrapping"))[
                    "items"
                ]!
                    .AsArray()
                    .OfType<JsonNode>()
                let name = $"{item.At("metadata.name")}"
                where name.Split(':') is not (["system", "controller", ..] or ["orchestrator", _])
                select $"{name} {item["aggregationRule"] ?? item["rules"]} {item["subjects"]} {item["roleRef"]}",
            ];
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Random_policies_give_the_same_verdicts_and_allow_the_same_grants()
    {
        var seed = Cases.Seed;
        var verdicts = await CompareAsync($"seed {seed}", async (api, note) =>
        {
            var random = new Random(seed);
            string[] homes = ["rbac-a", "rbac-b"];
            foreach (var home in homes)
                await api.CreateNamespaceAsync(home);
            for (var round = 0; round < Cases.Or(8, 100); round++)
            {
                var user = $"random-{round}";
                for (var i = 0; i < 3; i++)
                    await api.GrantAsync(
                        user,
                        $"{Rule()},{{'verbs':{Some(Verbs)},'nonResourceURLs':{Some(Paths)}}}",
                        Pick(["", .. homes])
                    );
                await api.GrantAsync(
                    user,
                    "{'verbs':['create'],'apiGroups':['rbac.authorization.k8s.io'],'resources':['roles']}"
                );
                await SettledAsync(api, homes[0]);
                for (var i = 0; i < 25; i++)
                {
                    var resource = Pick(Resources).Split('/');
                    var asked =
                        i % 5 == 0
                            ? $"'nonResourceAttributes':{{'verb':'{Pick(Verbs)}','path':'{Pick(Paths)}'}}"
                            : $"'resourceAttributes':{{'verb':'{Pick(Verbs)}','group':'{Pick(Groups)}','resource':'{resource[0]}','subresource':'{resource.ElementAtOrDefault(1)}','name':'{Pick(["", .. Names])}','namespace':'{Pick(["", .. homes])}'}}";
                    note(
                        $"{user} {asked}",
                        (await api.PostAsync(Reviews, Json($"{{'spec':{{'user':'{user}',{asked}}}}}"))).At(
                            "status.allowed"
                        )
                    );
                }

                for (var i = 0; i < 10; i++)
                {
                    var role = Json($"{{'metadata':{{'name':'r'}},'rules':[{Rule()}]}}");
                    note(
                        $"{user} {role}",
                        (
                            await api.As(user)
                                .SendAsync("POST", $"{RbacApi}/namespaces/{Pick(homes)}/roles?dryRun=All", role)
                        ).Code
                    );
                }
            }

            string Pick(string[] from) => from[random.Next(from.Length)];
            string Some(string[] from) => JsonSerializer.Serialize(random.GetItems(from, random.Next(1, 3)));
            string Rule() =>
                $"{{'verbs':{Some(Verbs)},'apiGroups':{Some(Groups)},'resources':{Some(Resources)},'resourceNames':{(random.Next(4) == 0 ? Some(Names) : "[]")}}}";
        });
        Assert.Superset(new HashSet<string> { "true", "false", "403" }, verdicts.ToHashSet());
    }

    [CondaFact(ReferenceApiServer.Program)]
    public Task Requests_of_a_limited_user_get_the_same_responses() => CompareAsync("", async (api, note) =>
        {
            const string Core = "/api/v1/namespaces/rbac-requests",
                Rbac = $"{RbacApi}/namespaces/rbac-requests";
            await api.CreateNamespaceAsync("rbac-requests");
            await api.PostAsync($"{Core}/configmaps", Samples.ConfigMap("mine"));
            await api.GrantAsync(
                "limited",
                """
                {'verbs':['get','list','create'],'apiGroups':[''],'resources':['configmaps'],'resourceNames':['mine','new']},
                {'verbs':['patch'],'apiGroups':[''],'resources':['configmaps']},
                {'verbs':['get','list'],'apiGroups':[''],'resources':['namespaces','nodes']},
                {'verbs':['create','patch'],'apiGroups':['rbac.authorization.k8s.io'],'resources':['roles','rolebindings']},
                {'verbs':['bind'],'apiGroups':['rbac.authorization.k8s.io'],'resources':['clusterroles'],'resourceNames':['view']}
                """,
                "rbac-requests"
            );
            await SettledAsync(api, "rbac-requests");
            var user = api.As("limited");
            string[] reads =
            [
                Core,
                $"{Core}/status",
                "/api/v1/namespaces/default",
                "/api/v1/namespaces",
                "/api/v1/nodes",
                $"{Core}/nodes",
                "/api/v1/configmaps",
                $"{Core}/configmaps",
                $"{Core}/configmaps/mine",
                $"{Core}/configmaps/other",
                $"{Core}/configmaps?fieldSelector=metadata.name=mine",
                $"{Core}/configmaps?fieldSelector=metadata.name!=mine",
                $"{Core}/configmaps?watch=true",
                $"{Core}/pods/a/log",
                $"{Core}/secrets/none",
                "/apis/unknown.example/v1/things",
                "/apis",
                "/metrics",
                "/openid/v1/jwks",
            ];
            foreach (var path in reads)
                note(
                    path,
                    await user.SendAsync("GET", path) is var response && response.Code == 403
                        ? response.Body["message"]
                        : response.Code
                );
            foreach (var name in (string[])["mine", "new", "other"])
            {
                var map = Json($"{{'apiVersion':'v1','kind':'ConfigMap','metadata':{{'name':'{name}'}}}}");
                note($"create {name}", (await user.SendAsync("POST", $"{Core}/configmaps", map)).Code);
                note(
                    $"apply {name}",
                    (
                        await user.SendAsync(
                            "PATCH",
                            $"{Core}/configmaps/{name}?fieldManager=t",
                            map,
                            ApiClient.ApplyPatch
                        )
                    ).Code
                );
            }

            foreach (var role in (string[])["view", "cluster-admin", "missing", "system:basic-user"])
                note(
                    $"bind {role}",
                    (await user.SendAsync("POST", $"{Rbac}/rolebindings", Binding(role, "other", role))).Code
                );
            note(
                "roleRef",
                (
                    await api.SendAsync(
                        "PATCH",
                        $"{Rbac}/rolebindings/view",
                        Json("{'roleRef':{'name':'edit'}}"),
                        ApiClient.MergePatch
                    )
                ).Code
            );
            (string Path, string Fields)[] invalid =
            [
                ($"{Rbac}/roles", "'rules':[{'verbs':['get']}]"),
                ($"{Rbac}/roles", "'rules':[{'apiGroups':[''],'resources':['pods']}]"),
                ($"{Rbac}/roles", "'rules':[{'verbs':['get'],'nonResourceURLs':['/']}]"),
                ($"{RbacApi}/clusterroles", "'aggregationRule':{}"),
                (
                    $"{RbacApi}/clusterroles",
                    "'aggregationRule':{'clusterRoleSelectors':[{'matchExpressions':[{'key':'a','operator':'NotIn'}]}]}"
                ),
                ($"{RbacApi}/clusterrolebindings", "'roleRef':{'kind':'Role','name':'a'}"),
                (
                    $"{RbacApi}/clusterrolebindings",
                    "'roleRef':{'kind':'ClusterRole','name':'a'},'subjects':[{'kind':'ServiceAccount','name':'a'}]"
                ),
                (
                    $"{Rbac}/rolebindings",
                    "'roleRef':{'kind':'Role','name':'a'},'subjects':[{'kind':'user','name':'a'}]"
                ),
            ];
            foreach (var (path, fields) in invalid)
                note(
                    fields,
                    (await api.SendAsync("POST", path, Json($"{{'metadata':{{'name':'invalid'}},{fields}}}"))).Failure
                );
        });

    /// <summary>Upstream authorizes from a cache of each kind. Waits until all have what was written so far.</summary>
    static async Task SettledAsync(ApiClient api, string @namespace)
    {
        foreach (var scope in (string[])["", @namespace])
        {
            var user = $"marker-{Guid.NewGuid():N}";
            await api.GrantAsync(user, "{'verbs':['mark'],'apiGroups':[''],'resources':['*']}", scope);
            var review = Json(
                $"{{'spec':{{'user':'{user}','resourceAttributes':{{'verb':'mark','resource':'r','namespace':'{scope}'}}}}}}"
            );
            await Eventually.HoldsAsync(
                async () => (await api.PostAsync(Reviews, review)).At("status.allowed") == "true",
                "a binding to take effect"
            );
        }
    }

    async Task<ApiClient> UpstreamAsync()
    {
        var api = new ApiClient(await reference.HttpAsync());
        await Eventually.HoldsAsync(
            async () => (await api.SendAsync("GET", "/readyz/poststarthook/rbac/bootstrap-roles")).Code == 200,
            "upstream's default roles"
        );
        return api;
    }

    async Task<IEnumerable<string>> CompareAsync(string context, Func<ApiClient, Action<string, object?>, Task> script)
    {
        await using var server = await ServerAsync();
        List<(string What, string Result)> upstream = [],
            ours = [];
        await script(await UpstreamAsync(), (what, result) => upstream.Add((what, $"{result}")));
        await script(server.Api, (what, result) => ours.Add((what, $"{result}")));
        var differences = upstream
            .Zip(ours)
            .Where(each => each.First != each.Second)
            .Select(each => $"{each.First.What}\n  upstream {each.First.Result}\n  ours     {each.Second.Result}")
            .ToList();
        Assert.True(ours.Count > 0 && differences.Count == 0, $"{context}\n{string.Join('\n', differences)}");
        return ours.Select(each => each.Result);
    }
}
