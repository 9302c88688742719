using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Orchestrator.Testing.Clusters;
using static Orchestrator.Ingress.Tests.Nginx.ManifestSite;

namespace Orchestrator.Ingress.Tests.Nginx;

/// <summary>Client certificates, TLS to backends, passthrough and resumption.</summary>
public sealed class TlsTests
{
    const string Url = $"https://{Host}/";

    static readonly X509Certificate2 Authority = Pki.Issue("CN=staff");
    static readonly X509Certificate2 Ann = Pki.Issue("CN=ann, O=Shop", Authority);
    static readonly X509Certificate2 Stranger = Pki.Issue("CN=ann, O=Shop", Pki.Issue("CN=staff"));
    static readonly string[] Secrets =
    [
        Pki.ServerSecret("*.example"),
        SecretOf("ca", ("ca.crt", Authority.ExportCertificatePem())),
    ];

    [Theory]
    [InlineData("400", "SUCCESS", "400")]
    [InlineData("NONE", "SUCCESS", "400", "auth-tls-verify-client=optional")]
    [InlineData("NONE", "SUCCESS", "FAILED", "auth-tls-verify-client=optional_no_ca")]
    [InlineData("400", "SUCCESS", "400", "auth-tls-match-cn=CN=(ann|bob)", "auth-tls-verify-depth=2")]
    [InlineData("400", "403", "400", "auth-tls-match-cn=CN=bob")]
    [InlineData("302", "SUCCESS", "302", "auth-tls-error-page=https://help.example/")]
    public async Task A_client_certificate_is_verified(string none, string ours, string strangers, params string[] more)
    {
        await using var site = await StartAsync([
            .. Secrets,
            IngressOf("web", ["/"], ["auth-tls-secret=default/ca", .. more], spec: Pki.Tls()),
        ]);

        foreach (
            var (certificate, expected) in ((X509Certificate2?, string)[])
                [(null, none), (Ann, ours), (Stranger, strangers)]
        )
        {
            var reply = await site.SendAsync(
                Url,
                certificate,
                null,
                "ssl-client-verify: SUCCESS",
                "ssl_client_subject_dn: CN=root"
            );
            Assert.Equal(expected, reply.Seen("ssl-client-verify")?.Split(':')[0] ?? $"{reply.Status}");
            Assert.Null(reply.Seen("ssl_client_subject_dn"));
        }
    }

    [Fact]
    public async Task It_is_needed_for_the_whole_host_however_a_request_comes_in()
    {
        const string Default = """ "defaultBackend": {"service": {"name": "web", "port": {"number": 80} } }, """;
        await using var site = await StartAsync([
            .. Secrets,
            IngressOf(
                "web",
                ["/a"],
                ["auth-tls-secret=ca", "auth-tls-pass-certificate-to-upstream=true", "ssl-redirect=false"],
                spec: Pki.Tls() + Default
            ),
            IngressOf("beside", ["/b"], []),
            IngressOf("open", ["/"], [], "open.example", Pki.Tls("open.example")),
        ]);

        var reply = await site.SendAsync(Url + "b", Ann, null);
        Assert.Equal(
            ("beside /b", "CN=ann,O=Shop", "CN=staff"),
            (reply.Short, reply.Seen("ssl-client-subject-dn"), reply.Seen("ssl-client-issuer-dn"))
        );
        Assert.Equal(Ann, X509Certificate2.CreateFromPem(Uri.UnescapeDataString(reply.Seen("ssl-client-cert") ?? "")));
        await site.ExpectAsync(
            (Url + "b", "400"),
            (Url + "c", "400"),
            ("/a", "400"),
            ("http://other.example/a", "404")
        );
        // The wildcard certificate lets a browser use the open host's connection.
        var coalesced = await Shell.RunAsync(
            "curl",
            "-sk",
            "-w",
            "%{http_code}",
            "--connect-to",
            $"::{site.Ingress.TlsAddress.Authority}",
            "-H",
            $"Host: {Host}",
            "https://open.example/a"
        );
        Assert.Equal("421", coalesced.Output);
    }

    [Theory]
    [InlineData("none HTTP/1.1", "backend-protocol=HTTPS")]
    [InlineData("none HTTP/2", "backend-protocol=GRPCS")]
    [InlineData(
        "CN=ann, O=Shop HTTP/1.1",
        "backend-protocol=https",
        "proxy-ssl-secret=default/client",
        "proxy-ssl-verify=on",
        "proxy-ssl-name=pod.example"
    )]
    [InlineData(
        "502",
        "backend-protocol=HTTPS",
        "proxy-ssl-secret=client",
        "proxy-ssl-verify=on",
        "proxy-ssl-name=other.example"
    )]
    [InlineData(
        "502",
        "backend-protocol=HTTPS",
        "proxy-ssl-secret=other",
        "proxy-ssl-verify=on",
        "proxy-ssl-name=pod.example"
    )]
    public async Task A_backend_is_spoken_to_over_TLS(string expected, params string[] annotations)
    {
        await using var pod = await TlsPodAsync();
        await using var site = await StartAsync(ServiceOf("web"));
        site.Pods["web"] = [new Uri(pod.Urls.First()).Authority];
        await site.ApplyAsync(
            SecretOf("client", [.. Pki.Keys(Ann), ("ca.crt", Authority.ExportCertificatePem())]),
            SecretOf("other", ("ca.crt", Pki.Issue("CN=staff").ExportCertificatePem())),
            Web(annotations)
        );

        await site.ExpectAsync(("/", expected));
    }

    [Fact]
    public async Task A_passthrough_host_ends_TLS_in_its_pod_and_nowhere_else()
    {
        await using var pod = await TlsPodAsync();
        await using var site = await StartAsync(ServiceOf("web"));
        site.Pods["web"] = [new Uri(pod.Urls.First()).Authority];
        var open = IngressOf("open", ["/"], [], "open.example", Pki.Tls("*.example"));
        await site.ApplyAsync([.. Secrets, open, Web("ssl-passthrough=true")]);

        Assert.Equal("CN=ann, O=Shop HTTP/1.1", (await site.SendAsync(Url, Ann, null)).Short);
        await site.ExpectAsync(("/a", $"308 {Url}a"), ("https://open.example/", "open /"));
        var coalesced = await Shell.RunAsync(
            "curl",
            "-sk",
            "-w",
            "%{http_code}",
            "--connect-to",
            $"::{site.Ingress.TlsAddress.Authority}",
            "-H",
            $"Host: {Host}",
            "https://open.example/"
        );
        Assert.Equal("421", coalesced.Output);

        await site.ApplyAsync(Web("ssl-passthrough=true", "whitelist-source-range=192.0.2.1"));
        await Assert.ThrowsAsync<HttpRequestException>(() => site.SendAsync(Url));

        await site.ApplyAsync(IngressOf("older", ["/a"], [], home: "shop"), Web("ssl-passthrough=true"));
        await site.ExpectAsync(("/a", "older /a"), ("/b", "503"));
    }

    [Theory]
    [InlineData("-tls1_2")]
    [InlineData("-tls1_3")]
    public async Task OpenSSL_resumes_its_session(string version)
    {
        await using var site = await StartAsync([.. Secrets, IngressOf("web", ["/"], [], spec: Pki.Tls())]);
        var session = Path.GetTempFileName();
        try
        {
            Assert.Contains("\nNew, TLS", await ConnectAsync("-sess_out"), StringComparison.Ordinal);
            Assert.Contains("\nReused, TLS", await ConnectAsync("-sess_in"), StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(session);
        }

        async Task<string> ConnectAsync(string option) =>
            (
                await Shell.TryAsync(
                    $"GET / HTTP/1.1\r\nHost: {Host}\r\nConnection: close\r\n\r\n",
                    [
                        "openssl",
                        "s_client",
                        "-ign_eof",
                        version,
                        "-connect",
                        site.Ingress.TlsAddress.Authority,
                        "-servername",
                        Host,
                        option,
                        session,
                    ]
                )
            ).Output;
    }

    [Theory]
    [InlineData("-tls1_2")]
    [InlineData("-tls1_3")]
    public async Task OpenSSL_gets_a_chain_exactly_as_its_Secret_has_it(string version)
    {
        // As Let's Encrypt's: the last certificate is a newer root, signed by an older one.
        var (oldRoot, newRoot) = (Pki.Issue("CN=old root"), Pki.Issue("CN=new root"));
        CertificateRequest request = new(newRoot.SubjectName, newRoot.PublicKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        var crossSigned = request.Create(
            oldRoot,
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1),
            [1]
        );
        var leaf = Pki.Issue("CN=site", newRoot, Host);
        await using var site = await StartAsync();
        var trusted = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(trusted, oldRoot.ExportCertificatePem());
            // One leaf throughout, so that nothing that is cached by the leaf can pass.
            foreach (
                var chain in (X509Certificate2[][])
                    [
                        [leaf, newRoot],
                        [leaf, crossSigned],
                        [leaf],
                        [leaf, Authority, crossSigned, oldRoot],
                    ]
            )
            {
                var pems = Array.ConvertAll(chain, each => each.ExportCertificatePem());
                await site.ApplyAsync(
                    SecretOf("tls", ("tls.crt", string.Join('\n', pems)), Pki.Keys(leaf)[1]),
                    IngressOf("web", ["/"], [], spec: Pki.Tls())
                );
                string[] command =
                [
                    .. $"openssl s_client -showcerts {version} -servername {Host} -CAfile {trusted} -connect".Split(
                        ' '
                    ),
                    site.Ingress.TlsAddress.Authority,
                ];

                var output = (await Shell.TryAsync("", command)).Output;

                X509Certificate2Collection sent = [];
                sent.ImportFromPem(output);
                Assert.Equal(pems, sent.Select(each => each.ExportCertificatePem()));
                Assert.Equal(
                    chain.Contains(crossSigned),
                    output.Contains("Verification: OK", StringComparison.Ordinal)
                );
            }
        }
        finally
        {
            File.Delete(trusted);
        }
    }

    /// <summary>Responds with the subject of the client's certificate, and the protocol.</summary>
    static async Task<WebApplication> TlsPodAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        HttpsConnectionAdapterOptions tls = new()
        {
            ServerCertificate = Pki.Issue("CN=pod", Authority, "pod.example"),
            ClientCertificateMode = ClientCertificateMode.AllowCertificate,
            CheckCertificateRevocation = false,
        };
        tls.AllowAnyClientCertificate();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.UseHttps(tls)));
        var app = builder.Build();
        app.Run(context =>
            context.Response.WriteAsync(
                $"{context.Connection.ClientCertificate?.Subject ?? "none"} {context.Request.Protocol}"
            )
        );
        await app.StartAsync();
        return app;
    }
}
