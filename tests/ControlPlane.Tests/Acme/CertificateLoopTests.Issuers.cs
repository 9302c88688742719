using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Reconcile.Routes;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Acme;

/// <summary>Certificates, and the Issuers of namespaces.</summary>
public sealed partial class CertificateLoopTests
{
    static Namespace Granted =>
        new()
        {
            Metadata = new()
            {
                Name = "default",
                Annotations = new Dictionary<string, string> { [NamespaceGrants.AllowedUpstreams] = "127.0.0.1/32" },
            },
        };

    [Fact]
    public async Task An_Issuer_needs_a_grant_for_a_protected_address_and_then_issues_a_Certificate()
    {
        await using Pebble pebble = new();
        await pebble.StartAsync(Port);
        var issuer = TeamIssuer(pebble.Directory, pebble.CaBundle);
        await PutAsync(issuer);
        Begin();
        await SaysAsync(issuer, "Ready", NamespaceGrants.AllowedUpstreams);
        Assert.Empty(pebble.Requests);

        await PutAsync(Granted, Issuer(pebble));
        await SaysAsync(issuer, "Ready", "is registered");
        await SaysAsync(Issuer(pebble), "Ready", "is registered");
        await PutAsync(TeamCertificate());

        Assert.Equal(("RSA", 2048), KeyPair.In(await SecretAsync())?.KeyType);
        Assert.Null(CertificatePlan.All(_store.Current).Single().Outdated);
    }

    [Fact]
    public async Task A_challenge_for_a_host_that_was_not_ordered_is_not_served()
    {
        await using var authority = await Authority.StartAsync(Port);
        authority.OtherName = "bank.example";
        await PutAsync(Granted, TeamIssuer(authority.Directory, authority.CaBundle), TeamCertificate());
        Begin();

        await SaysAsync(TeamCertificate(), "Issuing", "bank.example, which was not ordered");

        Assert.Null(CertificatePlan.All(_store.Current).Single().Secret);
    }

    [Fact]
    public async Task An_Ingress_gets_its_Certificate_beside_an_Issuer_whose_server_stalls()
    {
        await using var authority = await Authority.StartAsync(Port);
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await PutAsync(Granted, TeamIssuer($"https://{silent.LocalEndpoint}", authority.CaBundle));
        Begin();
        await Eventually.HoldsAsync(silent.Pending, "the Issuer connects");

        await PutAsync(Issuer(authority), Ingress("web", "a.example"));
        await PutAsync(
            RouteCertificateShim.Reconcile(_store.Current, new Ids(1)).Cast<Model.State.Create>().Single().Resource
        );
        await SecretAsync();

        Assert.True(CertificatePlan.All(_store.Current) is [{ Outdated: null, CanIssue: false }]);
        Assert.Equal(1, authority.Orders);
    }

    static Unstructured TeamIssuer(string server, string bundle) =>
        TeamObject(
            "Issuer",
            $$"""{"acme": {"server": "{{server}}", "caBundle": "{{bundle}}", "privateKeySecretRef": {"name": "account"} } }"""
        );

    static Unstructured TeamCertificate() =>
        TeamObject("Certificate", """{"secretName": "web", "dnsNames": ["a.example"], "issuerRef": {"name": "own"}}""");

    static Unstructured TeamObject(string kind, string spec) =>
        new Unstructured(CertManagerApi.ApiVersion, kind)
        {
            Metadata = new()
            {
                Name = "own",
                Namespace = "default",
                Uid = kind,
            },
        }.WithField("spec", JsonNode.Parse(spec));

    Task SaysAsync(Resource resource, string condition, string text)
    {
        return Eventually.HoldsAsync(() => Message().Contains(text), text, Message);

        string Message() =>
            new StatusEditor(_store.Current.Find(resource.Key) ?? resource).Get(condition, "message") ?? "";
    }
}
