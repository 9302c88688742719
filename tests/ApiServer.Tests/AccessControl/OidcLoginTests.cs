using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using static Orchestrator.ApiServer.Tests.AccessControl.Given;

namespace Orchestrator.ApiServer.Tests.AccessControl;

/// <summary>kubectl against npm's oidc-provider, which <c>eng/dashboard.sh</c> installs.</summary>
public sealed class OidcLoginTests : IDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("oidc-");
    readonly X509Certificate2 _certificate = OidcTests.NewCertificate();

    [CondaFact("kubectl")]
    public async Task A_user_logs_in_at_a_real_provider_and_kubectl_works_with_the_rights_of_their_group()
    {
        var pem = Path.Combine(_directory.FullName, "provider.pem");
        await File.WriteAllLinesAsync(
            pem,
            [_certificate.ExportCertificatePem(), _certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()]
        );
        await using var provider = RunningProgram.Start(
            "node",
            RepoRoot.Below("tests", "ApiServer.Tests", "AccessControl", "oidc-provider.mjs"),
            pem
        );
        await Eventually.HoldsAsync(() => provider.HasEnded || provider.Output.Contains("is ready"), "the provider");
        Assert.False(provider.HasEnded, provider.Output);
        var issuer = Regex.Match(provider.Output, @"issuer (\S+) is ready").Groups[1].Value;
        OidcOptions options = new(issuer, "cluster")
        {
            UsernameClaim = "email",
            GroupsClaim = "groups",
            GroupsPrefix = "oidc:",
            Roots = [_certificate],
        };
        await using var server = await ServerAsync(services =>
            services.AddSingleton(_ => new OidcTokens(options, TimeProvider.System, NullLogger<OidcTokens>.Instance))
        );
        (
            await server.KubectlAsync(
                "create",
                "rolebinding",
                "developers",
                "--clusterrole=edit",
                "--group=oidc:developers"
            )
        ).Succeeded();

        var config = Path.Combine(_directory.FullName, "kubeconfig");
        await ConfigureAsync("cluster");
        Assert.Contains("ann@example.com", (await KubectlAsync("auth whoami")).Succeeded().Output);
        (await KubectlAsync("create configmap mine")).Succeeded();
        Assert.Contains(
            "User \"ann@example.com\" cannot list",
            (await KubectlAsync("get secrets -n kube-system")).Error
        );

        await ConfigureAsync("other");
        Assert.Contains("another audience", (await KubectlAsync("get configmaps")).Error);

        // There is no ID token in it: kubectl gets one from the provider itself.
        async Task ConfigureAsync(string client) =>
            await File.WriteAllTextAsync(
                config,
                $$"""
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: ann} }]
                clusters: [{name: test, cluster: {server: "{{server.Url}}", insecure-skip-tls-verify: true} }]
                users:
                  - name: ann
                    user:
                      auth-provider:
                        name: oidc
                        config:
                          idp-issuer-url: {{issuer}}
                          idp-certificate-authority: {{pem}}
                          client-id: {{client}}
                          client-secret: secret
                          refresh-token: "{{await LoginAsync(issuer, client)}}"
                """
            );

        Task<ShellResult> KubectlAsync(string line) =>
            Shell.TryAsync([
                CondaPrograms.PathOf("kubectl"),
                $"--kubeconfig={config}",
                $"--cache-dir={_directory.FullName}/cache",
                .. line.Split(' '),
            ]);
    }

    public void Dispose()
    {
        _certificate.Dispose();
        _directory.Delete(recursive: true);
    }

    /// <summary>The authorization code flow with PKCE, through the provider's login and consent forms.</summary>
    /// <returns>The refresh token.</returns>
    async Task<string> LoginAsync(string issuer, string client)
    {
        SocketsHttpHandler handler = new() { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => _certificate.Equals(shown);
        using HttpClient browser = new(handler);
        var verifier = RandomNumberGenerator.GetHexString(64);
        var challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(verifier)));
        var common = $"client_id={client}&redirect_uri={issuer}/callback";
        using var login = await browser.GetAsync(
            $"{issuer}/auth?{common}&response_type=code&scope=openid+offline_access&prompt=consent&code_challenge={challenge}&code_challenge_method=S256"
        );
        using var consent = await PostAsync(login.RequestMessage!.RequestUri, "prompt=login&login=ann&password=any");
        using var callback = await PostAsync(consent.RequestMessage!.RequestUri, "prompt=consent");
        var code = HttpUtility.ParseQueryString(callback.RequestMessage!.RequestUri!.Query)["code"];
        using var tokens = await PostAsync(
            new($"{issuer}/token"),
            $"{common}&client_secret=secret&grant_type=authorization_code&code={code}&code_verifier={verifier}"
        );
        return $"{JsonNode.Parse(await tokens.EnsureSuccessStatusCode().Content.ReadAsStringAsync())?["refresh_token"]}";

        Task<HttpResponseMessage> PostAsync(Uri? url, string form) =>
            browser.PostAsync(url, new StringContent(form, null, "application/x-www-form-urlencoded"));
    }
}
