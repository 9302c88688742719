using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Acme;

/// <summary>Against Pebble.</summary>
public sealed partial class CertificateLoopTests
{
    /// <summary>The edge responds with 404 for it.</summary>
    const string Elsewhere = "elsewhere.example";

    [Fact]
    public async Task Each_Ingress_says_what_became_of_its_certificate_and_one_success_hides_no_failure()
    {
        await using Pebble pebble = new();
        await pebble.StartAsync(Port);
        await PutAsync(
            Issuer(pebble),
            Ingress("bad", Elsewhere),
            Ingress("star", "*.example"),
            Ingress("web", "a.example")
        );
        Begin();

        var content = (await SecretAsync())
            .Content()
            .ToDictionary(each => each.Key, each => Encoding.UTF8.GetString(each.Value));
        await ReasonAsync("web", "Issued");

        using var certificate = X509Certificate2.CreateFromPem(
            content[SecretTypes.TlsChain],
            content[SecretTypes.TlsKey]
        );
        Assert.Contains("Pebble", certificate.Issuer);
        Assert.Matches($"{Elsewhere} is invalid: .*404.*next attempt", (await ReasonAsync("bad", "NotIssued")).Message);
        Assert.Contains("needs DNS-01", (await ReasonAsync("star", "NotIssued")).Message);
        Assert.Equal(ConditionStatus.False, IsReady());
    }

    [Theory]
    [InlineData("1")] // retried within the attempt
    [InlineData("600")] // resumed by the next one
    public async Task A_failed_download_orders_no_second_certificate(string retryAfter)
    {
        await using Pebble pebble = new();
        var downloads = 0;
        pebble.Fault = (path, _) =>
            path.StartsWith("/certZ", StringComparison.Ordinal) && downloads++ == 0 ? (503, retryAfter) : null;
        await pebble.StartAsync(Port);
        await PutAsync(Issuer(pebble), Ingress("web", "a.example"));
        Begin();
        if (retryAfter == "600")
        {
            await ReasonAsync("web", "NotIssued");
            _time.Advance(TimeSpan.FromMinutes(10));
            await PutAsync(Ingress("wakes", "*.example")); // its timer may have been set after that
        }

        await SecretAsync();

        Assert.True(downloads > 1);
        Assert.Single(pebble.OrdersFor("a.example"));
        Assert.Single(pebble.Requests, each => each.Path.StartsWith("/finalize", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_rate_limit_is_waited_out_unless_the_issuer_changes()
    {
        await using Pebble pebble = new();
        pebble.Fault = (path, payload) => path == "/order-plz" && payload.Contains("a.example") ? (429, "86400") : null;
        await pebble.StartAsync(Port);
        await PutAsync(Issuer(pebble), Ingress("web", "a.example"));
        Begin();
        await ReasonAsync("web", "NotIssued");
        pebble.Fault = (_, _) => null;

        _time.Advance(TimeSpan.FromHours(12));
        await PutAsync(Ingress("younger", "b.example"));
        await ReasonAsync("younger", "Issued");
        Assert.Single(pebble.OrdersFor("a.example"));

        await ChangeIssuerAsync(acme => acme with { Email = "other@a.example" });
        await ReasonAsync("web", "Issued");
    }

    [Fact]
    public async Task An_external_account_binding_opens_an_authority_that_requires_one()
    {
        await using Pebble pebble = new();
        await pebble.StartAsync(Port, requiresBinding: true);
        await PutAsync(Issuer(pebble), Ingress("web", "a.example"));
        Begin();
        Assert.Contains(
            "externalAccountBinding",
            (await ReasonAsync("web", "NotIssued")).Message,
            StringComparison.OrdinalIgnoreCase
        );

        ExternalAccountBinding binding = new()
        {
            KeyID = Pebble.BindingId,
            KeySecretRef = new() { Name = "eab", Key = "mac" },
        };
        await ChangeIssuerAsync(acme => acme with { ExternalAccountBinding = binding });
        await PutAsync(
            new Secret
            {
                Metadata = new ObjectMeta
                {
                    Name = "eab",
                    Namespace = "default",
                    Uid = "eab",
                },
                Data = new Dictionary<string, string>
                {
                    ["mac"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(Pebble.BindingKey + "\n")),
                },
            }
        );

        await ReasonAsync("web", "Issued");
    }

    [Fact]
    public async Task A_certificate_is_renewed_early_when_its_authority_asks_for_it()
    {
        await using Pebble pebble = new();
        var (now, revoked) = (_time.GetUtcNow(), "");
        pebble.Window = id =>
            id == Volatile.Read(ref revoked) ? (now.AddHours(-1), now) : (now.AddYears(3), now.AddYears(4));
        await pebble.StartAsync(Port);
        await PutAsync(Issuer(pebble), Ingress("web", "a.example"));
        Begin();
        var first = await SecretAsync();
        var asked = await Eventually.GetAsync(
            () =>
                pebble
                    .Requests.Select(each => each.Path)
                    .FirstOrDefault(path => path.StartsWith("/ari/", StringComparison.Ordinal)),
            "renewal information is read"
        );
        Assert.Single(pebble.OrdersFor("a.example"));

        Volatile.Write(ref revoked, asked["/ari/".Length..]);
        await Eventually.HoldsAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromHours(1));
                return _store.Current.Find<Secret>(Secret.KindName, "default", "web")?.Data[SecretTypes.TlsChain]
                    != first.Data[SecretTypes.TlsChain];
            },
            "it is renewed"
        );

        Assert.Contains($"\"replaces\":\"{revoked}\"", pebble.OrdersFor("a.example")[1]);
    }

    [Fact]
    public void The_identifier_of_a_certificate_is_that_of_RFC_9773_section_4_1()
    {
        using var key = System.Security.Cryptography.ECDsa.Create();
        CertificateRequest request = new("CN=a", key, System.Security.Cryptography.HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(
                Convert.FromHexString("69885B6B87464041E1B37B847BA0AE2CDE01C8D4")
            )
        );
        using var certificate = request.Create(
            request.SubjectName,
            X509SignatureGenerator.CreateForECDsa(key),
            _time.GetUtcNow(),
            _time.GetUtcNow().AddDays(1),
            [0x87, 0x65, 0x43, 0x21]
        );
        Secret secret = new()
        {
            Data = new Dictionary<string, string>
            {
                [SecretTypes.TlsChain] = Convert.ToBase64String(
                    Encoding.UTF8.GetBytes(certificate.ExportCertificatePem())
                ),
            },
        };

        Assert.Equal("aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE", ControlPlane.Acme.RenewalAdvice.IdOf(secret));
    }

    static ClusterIssuer Issuer(Pebble pebble) =>
        new()
        {
            Metadata = new ObjectMeta { Name = "le", Uid = "le" },
            Spec = new()
            {
                Acme = new()
                {
                    Server = pebble.Directory,
                    CaBundle = pebble.CaBundle,
                    PrivateKeySecretRef = new() { Name = "le-account" },
                },
            },
        };

    // Without a resource version: the loop writes its status meanwhile.
    Task ChangeIssuerAsync(Func<AcmeIssuer, AcmeIssuer> change) =>
        _store.Current.Find<ClusterIssuer>(ClusterIssuer.KindName, "", "le") is { Spec.Acme: { } acme } issuer
            ? PutAsync(
                issuer with
                {
                    Metadata = issuer.Metadata with { ResourceVersion = null },
                    Spec = new() { Acme = change(acme) },
                }
            )
            : throw new InvalidOperationException("there is no issuer");

    Task<Condition> ReasonAsync(string ingress, string reason) =>
        Eventually.GetAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(200)); // it polls the authority
                return ConditionOf(ingress) is { } condition && condition.Reason == reason ? condition : null;
            },
            $"the certificate of {ingress} is {reason}",
            () => $"{ConditionOf(ingress)}"
        );

    Condition? ConditionOf(string ingress) =>
        _store
            .Current.Find<Ingress>(Model.Services.Ingress.KindName, "default", ingress)
            ?.Status.Conditions.Find(CertificateConditions.Ready);
}
