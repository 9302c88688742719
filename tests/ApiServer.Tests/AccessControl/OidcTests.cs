using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.ApiServer.Authentication;
using static Orchestrator.ApiServer.Tests.AccessControl.Given;

namespace Orchestrator.ApiServer.Tests.AccessControl;

public sealed class OidcTests : IAsyncLifetime
{
    readonly X509Certificate2 _certificate = NewCertificate();
    readonly SkippingClock _clock = new();
    WebApplication? _provider;
    (string Id, RSA Rsa) _key = ("first", RSA.Create(2048));
    string _issuer = "";
    bool _hasKeys = true;

    [Fact]
    public async Task Only_a_valid_token_of_the_provider_authenticates_its_user_also_after_a_key_rotation()
    {
        await using var server = await StartAsync([_certificate]);
        var user = (await server.Api.WithToken(Token()).WhoAmIAsync()).Succeeded()["status"]?["userInfo"];
        Assert.Equal(
            Json("{'username':'dev@example.com','groups':['team','system:authenticated']}"),
            user?.ToJsonString()
        );
        Assert.Equal(403, (await server.Api.WithToken(Token()).SendAsync("GET", Samples.ConfigMaps)).Code);

        string[] invalid =
        [
            "{'aud':'other'}",
            "{'aud':null}",
            "{'iss':'https://other.example'}",
            "{'iss':7}",
            "{'exp':1}",
            "{'exp':null}",
            "{'exp':'soon'}",
            "{'nbf':99999999999}",
            "{'email':null}",
            "{'email_verified':false}",
            "{'tenant':'other'}",
            "{'groups':'system:masters'}",
            "{'email':'system:kube-scheduler'}",
        ];
        foreach (var claims in invalid)
            Assert.Equal((claims, 401), (claims, await CodeAsync(server, Token(claims))));
        var old = Token();
        Assert.Equal(
            401,
            await CodeAsync(
                server,
                string.Join('.', [.. Token("{'groups':['ops']}").Split('.')[..2], old.Split('.')[2]])
            )
        );

        _key = ("second", RSA.Create(2048));
        _clock.Skip(TimeSpan.FromSeconds(11));
        Assert.Equal((201, 401), (await CodeAsync(server, Token()), await CodeAsync(server, old)));

        await _provider!.StopAsync(); // started before the test
        _clock.Skip(TimeSpan.FromHours(2));
        Assert.Equal(201, await CodeAsync(server, Token()));
    }

    [Fact]
    public async Task Keys_from_an_untrusted_provider_are_not_used()
    {
        await using var server = await StartAsync([NewCertificate()]);
        Assert.Equal(401, await CodeAsync(server, Token()));
    }

    [Fact]
    public async Task An_empty_key_set_leaves_the_known_keys_in_force()
    {
        await using var server = await StartAsync([_certificate]);
        var known = Token();
        Assert.Equal(201, await CodeAsync(server, known));

        (_hasKeys, _key) = (false, ("unknown", RSA.Create(2048)));
        _clock.Skip(TimeSpan.FromSeconds(11));
        Assert.Equal((401, 201), (await CodeAsync(server, Token()), await CodeAsync(server, known)));
    }

    [Fact]
    public async Task Very_many_groups_are_all_taken_or_their_absence_is_explained()
    {
        await using var server = await StartAsync([_certificate]);
        var large = Token(
            $"{{'groups':[{string.Join(',', Enumerable.Range(0, 1000).Select(_ => $"'{Guid.NewGuid()}'"))}]}}"
        );
        Assert.Equal(
            1001,
            (await server.Api.WithToken(large).WhoAmIAsync())
                .Succeeded()["status"]
                ?["userInfo"]?["groups"]?.AsArray()
                .Count
        );

        var refused = await server
            .Api.WithToken(Token("{'groups':null,'_claim_names':{'groups':'src1'}}"))
            .WhoAmIAsync();
        Assert.Equal(401, refused.Code);
        Assert.StartsWith("Unauthorized: ", $"{refused.Body["message"]}");
        Assert.Contains("too many groups", refused.Text);
    }

    [Theory]
    [InlineData("accounts.google.com", true)]
    [InlineData("login.example", false)]
    public void Only_googles_issuer_may_lack_its_scheme(string host, bool isAccepted)
    {
        using OidcTokens tokens = new(new($"https://{host}", "cluster"), _clock, NullLogger<OidcTokens>.Instance);
        Assert.Equal(isAccepted, tokens.IsIssuer(host));
    }

    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .UseKestrelHttpsConfiguration()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(_certificate))
            );
        _provider = builder.Build();
        _provider.Run(http =>
            http.Response.WriteAsync(
                Json(
                    http.Request.Path == "/keys" && !_hasKeys ? "{'keys':[]}"
                    : http.Request.Path == "/keys"
                        ? $"{{'keys':[{{'kty':'RSA','kid':'{_key.Id}','e':'AQAB','n':'{Base64Url.EncodeToString(_key.Rsa.ExportParameters(false).Modulus)}'}}]}}"
                    : $"{{'issuer':'{_issuer}','jwks_uri':'{_issuer}/keys'}}"
                )
            )
        );
        await _provider.StartAsync();
        _issuer = _provider.Urls.Single();
    }

    public async Task DisposeAsync() => await _provider!.DisposeAsync(); // started before the test

    static async Task<int> CodeAsync(TestApiServer server, string token) =>
        (await server.Api.WithToken(token).WhoAmIAsync()).Code;

    Task<TestApiServer> StartAsync(X509Certificate2Collection roots)
    {
        var options = new OidcOptions(_issuer, "cluster")
        {
            UsernameClaim = "email",
            GroupsClaim = "groups",
            RequiredClaims = [("tenant", "ours")],
            Roots = roots,
        };
        return ServerAsync(services =>
            services.AddSingleton(_ => new OidcTokens(options, _clock, NullLogger<OidcTokens>.Instance))
        );
    }

    string Token(string changes = "{}")
    {
        var usual =
            $"{{'iss':'{_issuer}','aud':'cluster','exp':9999999999,'email':'dev@example.com','groups':['team'],'tenant':'ours'}}";
        var claims = ApiMachinery.Patching.MergePatch.Apply(
            JsonNode.Parse(Json(usual))!.AsObject(),
            JsonNode.Parse(Json(changes))
        ); // it is an object
        var signed = $"{Encoded(Json($"{{'alg':'RS256','kid':'{_key.Id}'}}"))}.{Encoded(claims.ToJsonString())}";
        return $"{signed}.{Base64Url.EncodeToString(_key.Rsa.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1))}";

        static string Encoded(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
    }

    internal static X509Certificate2 NewCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        return new CertificateRequest("CN=provider", key, HashAlgorithmName.SHA256)
        {
            CertificateExtensions = { names.Build() },
        }.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    sealed class SkippingClock : TimeProvider
    {
        long _timestamp;

        public override long GetTimestamp() => _timestamp;

        public void Skip(TimeSpan time) => _timestamp += (long)time.TotalSeconds * TimestampFrequency;
    }
}
