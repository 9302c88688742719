using System.Net;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.ControlPlane.Acme;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Acme;

/// <summary>The self-check and account keys, against Pebble.</summary>
public sealed partial class CertificateLoopTests
{
    volatile IPAddress[] _published = [IPAddress.Loopback];

    SelfCheck Check => new() { Port = Port, Resolve = (_, _) => Task.FromResult(_published) };

    [Fact]
    public async Task Nothing_is_ordered_until_the_host_leads_here()
    {
        await using Pebble pebble = new();
        await pebble.StartAsync(Port);
        _published = [];
        await PutAsync(Granted, Issuer(pebble), Ingress("web", "a.example"));
        Begin(Check);
        await WaitsAsync("web", "a.example does not resolve");
        Assert.Empty(pebble.OrdersFor("a.example"));

        _published = [IPAddress.Loopback];
        _time.Advance(TimeSpan.FromSeconds(15));
        await PutAsync(Ingress("bad", Elsewhere));
        await Eventually.HoldsAsync(
            () => pebble.OrdersFor("a.example").Count == 1,
            "the order, without more time passing"
        );

        await ReasonAsync("web", "Issued");
        await WaitsAsync("bad", "HTTP 404");
        Assert.Empty(pebble.OrdersFor(Elsewhere));
        await Eventually.HoldsAsync(
            () => _store.Current.All<Challenge>(Challenge.KindName).All(each => each.Spec.DnsName == Elsewhere),
            "its test challenge is deleted"
        );
    }

    [Fact]
    public async Task A_host_that_the_leader_may_not_reach_still_gets_its_certificate()
    {
        await using Pebble pebble = new();
        await pebble.StartAsync(Port);
        await PutAsync(Issuer(pebble), Ingress("web", "a.example"));
        Begin(Check);
        await WaitsAsync("web", "protected address");

        _time.Advance(TimeSpan.FromMinutes(1));

        await ReasonAsync("web", "Issued");
        Assert.Single(pebble.OrdersFor("a.example"));
    }

    [Theory]
    [InlineData("RSA", "cert-manager")]
    [InlineData("nistP384", "default")]
    [InlineData("nistP521", "default")]
    public async Task The_account_key_of_another_client_is_used(string kind, string @namespace)
    {
        await using Pebble pebble = new();
        await pebble.StartAsync(Port);
        using AsymmetricAlgorithm key =
            kind == "RSA" ? RSA.Create(2048) : ECDsa.Create(ECCurve.CreateFromFriendlyName(kind));
        var pem = (key as RSA)?.ExportRSAPrivateKeyPem() ?? key.ExportPkcs8PrivateKeyPem();
        Secret account = new()
        {
            Metadata = new() { Name = "le-account", Namespace = @namespace },
            Data = new Dictionary<string, string>
            {
                [SecretTypes.TlsKey] = Convert.ToBase64String(Encoding.UTF8.GetBytes(pem)),
            },
        };
        await PutAsync(account, Issuer(pebble), Ingress("web", "a.example"));
        Begin();

        await ReasonAsync("web", "Issued");

        Assert.Single(_store.Current.All<Secret>(Secret.KindName), each => each.Name == account.Name);
    }

    [Fact]
    public void A_new_account_key_suits_cert_manager_and_earlier_releases()
    {
        var pem = AccountKey.NewPem();
        using var ours = AccountKey.Import(pem);
        using var earlier = ECDsa.Create();
        earlier.ImportFromPem(pem);

        Assert.Equal("RSA PRIVATE KEY", pem[PemEncoding.Find(pem).Label]);
        Assert.True(earlier.VerifyData("a"u8, ours!.Sign([.. "a"u8]), HashAlgorithmName.SHA256));
    }

    Task WaitsAsync(string ingress, string reason) =>
        Eventually.HoldsAsync(
            () => ConditionOf(ingress)?.Message?.Contains(reason) == true,
            reason,
            () => $"{ConditionOf(ingress)}"
        );
}
