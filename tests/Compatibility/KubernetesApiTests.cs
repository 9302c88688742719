using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Meta;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.Compatibility;

/// <summary>Kubernetes clients of a release find their objects and rights unchanged.</summary>
public sealed class KubernetesApiTests
{
    [Theory]
    [MemberData(nameof(Release.NamesAfterFirst), MemberType = typeof(Release))]
    public async Task Every_object_is_served_as_kubectl_got_it(string name)
    {
        var release = new Release(name);
        using var files = release.Extract();
        var state = (await files.OpenStoreAsync()).State;
        var registry = BuiltInResources.Registry.WithCrds(state.Objects[Crds.StorageName].Values);

        var served =
            from stored in state.Objects
            let kind = registry.FindByStorageName(stored.Key)
            where kind is not null
            from resource in stored.Value.Values
            select new ObjectCodec(registry, kind).Present(resource);

        Assert.Contains(files.KubernetesObjects, each => $"{each["kind"]}" == "Widget");
        release.AssertNoProblems(
            "objects are served differently.",
            JsonLoss.Between(files.KubernetesObjects.Select(WithDefaultTolerations).Select(WithoutHeartbeats), served)
        );
    }

    // They are not stored: the server derives them from the time of the request.
    static JsonNode WithoutHeartbeats(JsonNode released)
    {
        var expected = released.DeepClone();
        if ($"{expected["kind"]}" != "Node")
            return expected;
        foreach (var condition in expected["status"]!["conditions"]!.AsArray())
            condition!.AsObject().Remove("lastHeartbeatTime");
        return expected;
    }

    // 0.2 left out the two that upstream appends. Every released toleration must keep its index.
    static JsonNode WithDefaultTolerations(JsonNode released)
    {
        var expected = released.DeepClone();
        if ($"{expected["kind"]}" != "Pod" || expected["spec"]?["tolerations"] is not JsonArray list)
            return expected;
        foreach (var key in (string[])["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"])
        {
            if (list.All(each => $"{each?["key"]}" is not "" and var own && own != key))
                list.Add(
                    JsonNode.Parse(
                        $$"""{"key":"{{key}}","operator":"Exists","effect":"NoExecute","tolerationSeconds":300}"""
                    )
                );
        }

        return expected;
    }

    [Theory]
    [MemberData(nameof(Release.NamesAfterFirst), MemberType = typeof(Release))]
    public async Task Kubeconfigs_keep_their_rights_and_revocations(string name)
    {
        using var files = new Release(name).Extract();
        var state = (await files.OpenStoreAsync()).State;

        Assert.True(MayCreatePods("admin", "default"));
        Assert.True(MayCreatePods("user", "team"));
        Assert.False(MayCreatePods("user", "default"));
        Assert.Equal(["developers"], IdentityOf("user").Groups);
        Assert.True(UserRecord.IsRevoked(state, IdentityOf("revoked")));

        bool MayCreatePods(string user, string ns) =>
            !UserRecord.IsRevoked(state, IdentityOf(user))
            && Authorization.Allows(state, Caller.From(IdentityOf(user)), new("create", "", "pods", ns));

        Identity IdentityOf(string user)
        {
            var config = Kubeconfig.Parse(File.ReadAllText(files[$"{user}.kubeconfig"]));
            var context = config.ReadContext(config.CurrentContext ?? "", files[""]);
            var credential = Credential.FromPem(context.Certificate ?? "", context.Key ?? "", context.Roots ?? "");
            Assert.Equal(new CredentialFiles(files["data/pki"]).Current.RootDigests, credential.RootDigests);
            return credential.Identity;
        }
    }
}
