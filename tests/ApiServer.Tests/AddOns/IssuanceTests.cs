using Orchestrator.Reconcile.Certificates;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.CustomResources.TestCrds;

namespace Orchestrator.ApiServer.Tests.AddOns;

public sealed class IssuanceTests : CertificateTest
{
    [CondaFact("helm")]
    public async Task A_chart_that_detects_cert_manager_gets_its_certificate()
    {
        Directory.CreateDirectory($"{Files}/templates");
        await File.WriteAllTextAsync($"{Files}/Chart.yaml", "{apiVersion: v2, name: a, version: 1.0.0}");
        await File.WriteAllLinesAsync(
            $"{Files}/templates/a.yaml",
            [
                """{{ if .Capabilities.APIVersions.Has "cert-manager.io/v1" }}""",
                Issuer("own", "selfSigned: {}"),
                "---",
                Certificate("hook", "dnsNames: [hook.example]", "own", key: ""),
                "{{ end }}",
            ]
        );

        await Shell.RunAsync(
            "env",
            $"KUBECACHEDIR={Files}/cache",
            CondaPrograms.PathOf("helm"),
            "install",
            "a",
            Files,
            $"--kube-apiserver={Server.Url}",
            "--kube-token=user",
            "--kube-insecure-skip-tls-verify"
        );

        await ReadyAsync("hook");
        (
            await Server.KubectlAsync("wait", "--for=condition=Ready", "cert/hook", "issuer/own", "ciss/self")
        ).Succeeded();
        Assert.Matches(
            @"READY +SECRET +AGE\n\S+hook +True +hook ",
            (await Server.KubectlAsync("get", "cert-manager")).Output
        );
        Assert.StartsWith("-----BEGIN RSA PRIVATE KEY", Text("hook", "tls.key"));
        Assert.Contains(
            "(2048 bit)",
            await RunAsync(
                "hook",
                "openssl verify -CAfile ca.crt -verify_hostname hook.example tls.crt; openssl x509 -text -in tls.crt"
            )
        );
    }

    [Fact]
    public async Task OpenSSL_verifies_a_chain_that_was_applied_at_once()
    {
        await Server.Api.CreateNamespaceAsync("cert-manager");
        await Server.OrchApplyAsync(
            Certificate(
                "leaf",
                "commonName: db, subject: {organizations: [Shop], countries: [DE]}, dnsNames: ['*.db'], ipAddresses: ['2001:db8::1'], "
                    + "uris: ['spiffe://shop/db'], usages: [client auth], additionalOutputFormats: [{type: DER}], "
                    + "keystores: {pkcs12: {create: true, password: secret}}",
                "team",
                "algorithm: ECDSA, size: 384, encoding: PKCS8"
            ),
            Issuer("team", "ca: {secretName: team, ocspServers: ['http://ocsp.example']}"),
            Certificate("team", "isCA: true, literalSubject: 'CN=team,O=Shop'", "root, kind: ClusterIssuer"),
            Issuer("root", "ca: {secretName: root}", "ClusterIssuer"),
            Certificate("root", "isCA: true, commonName: root", home: "cert-manager")
        );
        await ReadyAsync("leaf");

        var shown = await RunAsync(
            "leaf",
            """
            openssl verify -x509_strict -purpose sslclient -CAfile ca.crt -untrusted tls.crt -verify_ip 2001:db8::1 tls.crt
            openssl pkey -inform DER -in key.der | cmp - tls.key
            openssl pkcs12 -in keystore.p12 -passin pass:secret -nodes | openssl pkey | cmp - tls.key
            openssl pkcs12 -in truststore.p12 -passin pass:secret -nomacver | openssl x509 | cmp - ca.crt
            openssl x509 -text -nameopt RFC2253 -in tls.crt
            """
        );

        string[] expected =
        [
            "Subject: CN=db,O=Shop,C=DE",
            "Issuer: CN=team,O=Shop",
            "DNS:*.db",
            "URI:spiffe://shop/db",
            "P-384",
            "CA:FALSE",
            "ocsp.example",
        ];
        Assert.All(expected, each => Assert.Contains(each, shown));
        Assert.Equal(3, Text("leaf", "tls.crt").Split("BEGIN CERT").Length); // without the root
    }

    [Fact]
    public async Task Only_what_is_in_the_certificate_reissues_it()
    {
        await Server.OrchApplyAsync(
            Certificate("a", "commonName: a, duration: 1h30m, renewBefore: 10m, secretTemplate: {labels: {old: x}}")
        );
        var status = await ReadyAsync("a");
        var (key, chain) = (Text("a", "tls.key"), Text("a", "tls.crt"));
        var due = DateTimeOffset.Parse($"{status.At("status.notBefore")}", null).AddMinutes(80);
        Assert.Equal(due, DateTimeOffset.Parse($"{status.At("status.renewalTime")}", null));
        Assert.Equal(due, CertificatePlan.All(Server.Store.Current).Single().DueAt);
        Assert.Contains(
            "Expired",
            $"{Model.Meta.SourceForm.JsonOf(CertificateStatus.Updates(Server.Store.Current, due.AddHours(1)).Single().Resource)}"
        );

        await Server.Api.PatchAsync(
            $"{Certificates}/a",
            ToJson("{spec: {secretTemplate: {labels: {old: null, new: x}}}}")
        );
        Assert.Null(
            (await WaitAsync($"{Secrets}/a", each => each.At("metadata.labels.new") == "x")).At("metadata.labels.old")
        );
        Assert.Equal(chain, Text("a", "tls.crt"));

        await Server.Api.PatchAsync(
            $"{Certificates}/a",
            ToJson("{spec: {usages: [server auth], privateKey: {rotationPolicy: Never}}}")
        );
        await ReadyAsync("a", 2);
        Assert.Equal(key, Text("a", "tls.key"));

        await Server.Api.PatchAsync(
            $"{Certificates}/a/status",
            ToJson("{status: {conditions: [{type: Issuing, status: 'True'}]}}")
        );
        await ReadyAsync("a", 3);
        (await Server.Api.SendAsync("DELETE", $"{Secrets}/a")).Succeeded();
        await ReadyAsync("a", 4);
        Assert.NotEqual(key, Text("a", "tls.key"));
    }

    [Fact]
    public async Task A_certificate_is_renewed_when_its_time_comes()
    {
        await Server.OrchApplyAsync(Certificate("a", "commonName: a, duration: 1h, renewBefore: 59m59s"));

        await WaitAsync($"{Certificates}/a", each => (int?)each["status"]?["revision"] > 1);

        Assert.True(KeyPair.In(SecretOf("a"))?.NotBefore > SecretOf("a")?.Metadata.CreationTimestamp?.AddSeconds(-1));
    }

    [Theory]
    [InlineData(
        "networking.k8s.io/v1",
        "Ingress",
        "tls: [{secretName: web, hosts: [a.example]}], rules: [{host: a.example}]"
    )]
    [InlineData(
        "gateway.networking.k8s.io/v1beta1",
        "Gateway",
        "gatewayClassName: orch, listeners: [{name: a, hostname: a.example, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: web}]}}]"
    )]
    public async Task An_annotated_route_has_a_Certificate(string version, string kind, string spec)
    {
        var outcome = await Server.OrchApplyAsync(
            Route("cert-manager.io/issuer: own, cert-manager.io/other: x"),
            Issuer("own", "selfSigned: {}")
        );
        Assert.Contains(outcome.Decision.Steps[0].Warnings, each => each.Contains("cert-manager.io/other"));
        await ReadyAsync("web");
        Assert.StartsWith("-----BEGIN EC PRIVATE KEY", Text("web", "tls.key"));

        await Server.OrchApplyAsync(Route("cert-manager.io/cluster-issuer: self"));
        await ReadyAsync("web", 2);

        await Server.OrchApplyAsync(Route(""));
        await WaitAsync(Certificates, list => list.At("items.0") is null);
        Assert.Equal("a.example", KeyPair.In(SecretOf("web"))?.Hosts.Single());

        string Route(string annotations) =>
            Custom(
                version,
                $"spec: {{{spec}}}",
                $"a, annotations: {{cert-manager.io/private-key-algorithm: ECDSA, {annotations}}}",
                kind
            );
    }

    [Fact]
    public async Task The_real_cert_manager_comes_and_goes_without_a_new_key()
    {
        await Server.OrchApplyAsync(Certificate("a"));
        await ReadyAsync("a");
        var key = Text("a", "tls.key");
        await Server.OrchApplyAsync(
            Crd("cert-manager.io", Version("v1", more: "subresources: {status: {}}"), "Certificate")
        );
        await Server.OrchApplyAsync(Certificate("b"));
        await ReadyAsync("b");

        await Server.Api.PostAsync(
            InjectionTests.Webhooks,
            InjectionTests.Webhook("webhook.cert-manager.io", "", "service: {name: a, namespace: a}")
        );
        Assert.Empty(CertificatePlan.All(Server.Store.Current));
        Assert.Empty(IssuerView.All(Server.Store.Current));
        await Server.Api.PatchAsync(
            $"{Secrets}/a",
            ToJson($"{{metadata: {{annotations: {{{CertificatePlan.SpecDigest}: null}}}}}}")
        );

        (await Server.Api.SendAsync("DELETE", $"{CrdPath}/certificates.cert-manager.io")).Succeeded();
        (await Server.Api.SendAsync("DELETE", InjectionTests.Webhooks)).Succeeded();
        await Eventually.HoldsAsync(
            () => SecretOf("a")?.Metadata.Annotations.ContainsKey(CertificatePlan.SpecDigest) == true,
            "the Secret is adopted"
        );
        Assert.Equal(key, Text("a", "tls.key"));
        Assert.Null((await Server.Api.GetAsync(CrdPath)).At("items.0"));
    }
}
