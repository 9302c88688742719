using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.AccessControl.Given;

namespace Orchestrator.ApiServer.Tests.AccessControl;

/// <summary>How a caller comes by an identity.</summary>
public sealed partial class RbacDifferentialTests
{
    [CondaFact(ReferenceApiServer.Program)]
    public Task Tokens_and_impersonation_give_the_same_identities() => CompareAsync("", async (api, note) =>
        {
            const string Core = "/api/v1/namespaces/rbac-tokens",
                Account = $"{Core}/serviceaccounts/robot";
            await api.CreateNamespaceAsync("rbac-tokens");
            await api.PostAsync($"{Core}/serviceaccounts", Json("{'metadata':{'name':'robot'}}"));
            await api.PostAsync(
                $"{Core}/pods",
                Json(
                    "{'metadata':{'name':'p'},'spec':{'serviceAccountName':'robot','containers':[{'name':'c','image':'i'}]}}"
                )
            );
            await api.GrantAsync(
                "system:serviceaccount:rbac-tokens:robot",
                "{'verbs':['impersonate'],'apiGroups':[''],'resources':['users','groups'],'resourceNames':['dev']}"
            );
            await SettledAsync(api, "rbac-tokens");
            var token = await api.TokenAsync(Account, "{'boundObjectRef':{'apiVersion':'v1','kind':'Pod','name':'p'}}");
            var foreign = await api.TokenAsync(Account, "{'audiences':['vault']}");
            var dev = ("Impersonate-User", "dev");
            ApiClient[] clients =
            [
                api.WithToken(token),
                api.WithToken(foreign),
                api.WithToken(token[..^8] + "AAAAAAAA"),
                api.WithToken("a.b.c"),
                api.WithToken(token, dev),
                api.WithToken(token, dev, ("Impersonate-Group", "dev")),
                api.WithToken(token, dev, ("Impersonate-Group", "system:masters")),
                api.WithToken(token, ("Impersonate-User", "admin")),
                api.WithToken(token, dev, ("Impersonate-Uid", "1")),
                api.WithToken(token, dev, ("Impersonate-Extra-Scope", "a")),
                api.As("system:serviceaccount:a:b"),
                api.As("system:anonymous"),
                api.As("u", ("Impersonate-Extra-Example.com%2fTeam", "a")),
            ];
            foreach (var (i, client) in clients.Index())
                note(
                    $"client {i}",
                    await client.WhoAmIAsync() is var who && who.Code == 201
                        ? Describe(who.Body["status"]?["userInfo"])
                        : who.Code
                );
            foreach (var audiences in (string[])["[]", "['vault','other']"])
            {
                var review = await api.PostAsync(
                    "/apis/authentication.k8s.io/v1/tokenreviews",
                    Json($"{{'spec':{{'token':'{foreign}','audiences':{audiences}}}}}")
                );
                note(
                    audiences,
                    $"{review.At("status.authenticated")} {review.At("status.audiences")} {Describe(review["status"]?["user"])}"
                );
            }

            foreach (
                var spec in (string[])
                    [
                        "'expirationSeconds':599",
                        "'boundObjectRef':{'apiVersion':'v1','kind':'Service','name':'p'}",
                        "'boundObjectRef':{'apiVersion':'v1','kind':'Pod','name':'q'}",
                        "'boundObjectRef':{'apiVersion':'v1','kind':'Pod','name':'p','uid':'x'}",
                    ]
            )
                note(spec, (await api.SendAsync("POST", $"{Account}/token", Json($"{{'spec':{{{spec}}}}}"))).Failure);

            static string Describe(JsonNode? user) =>
                $"{user?["username"]} {user?["groups"]?.ToJsonString()} {string.Join(',', (user?["extra"]?.AsObject() ?? []).Select(each => each.Key).Order())}";
        });

    [CondaFact(ReferenceApiServer.Program)]
    public Task Signing_requests_are_approved_by_the_same_rules() => CompareAsync("", async (api, note) =>
        {
            const string Requests = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
            const string Approved = "{'status':{'conditions':[{'type':'Approved','status':'True'}]}}";
            await api.GrantAsync(
                "requester",
                "{'verbs':['create','patch'],'apiGroups':['certificates.k8s.io'],'resources':['*']}"
            );
            await SettledAsync(api, "default");
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var user = api.As("requester");
            foreach (var subject in (string[])["CN=dev,O=system:masters", "CN=dev,O=team"])
            {
                var pem = new CertificateRequest(subject, key, new("SHA256")).CreateSigningRequestPem();
                var spec =
                    $"'request':'{Convert.ToBase64String(Encoding.ASCII.GetBytes(pem))}','signerName':'kubernetes.io/kube-apiserver-client','usages':['client auth'],'username':'forged'";
                Note(
                    subject,
                    await user.SendAsync(
                        "POST",
                        Requests,
                        Json($"{{'metadata':{{'name':'asked'}},'spec':{{{spec}}},{Approved[1..]}")
                    )
                );
            }

            (ApiClient Who, string Subresource, string Patch)[] steps =
            [
                (user, "", "{'spec':{'username':'forged'}}"),
                (user, "", Approved),
                (user, "/approval", Approved),
                (api, "/status", Approved),
                (api, "/approval", Approved),
                (api, "/approval", "{'status':{'conditions':[{'type':'Denied','status':'True'}]}}"),
            ];
            foreach (var (who, subresource, patch) in steps)
                Note(
                    $"{subresource} {patch}",
                    await who.SendAsync("PATCH", $"{Requests}/asked{subresource}", Json(patch), ApiClient.MergePatch)
                );

            void Note(string what, ApiResponse response) =>
                note(
                    what,
                    response.Code >= 400
                        ? response.Failure
                        : (response.Body.At("spec.username"), response.Body.At("status.conditions.0.type"))
                );
        });
}
