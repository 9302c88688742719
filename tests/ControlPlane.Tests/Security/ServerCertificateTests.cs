using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts.Security;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Tests.Security;

public sealed class ServerCertificateTests : IDisposable
{
    readonly DirectoryInfo _temp = Directory.CreateTempSubdirectory("sans-");
    readonly TestAuthority _authority;

    public ServerCertificateTests() => _authority = new TestAuthority(_temp.FullName);

    public void Dispose() => _temp.Delete(recursive: true);

    [Theory]
    [InlineData("API.Example.com", "api.example.com")]
    [InlineData("*.example.com", "*.example.com")]
    [InlineData("203.0.113.7", "203.0.113.7")]
    [InlineData("2001:DB8:0::1", "2001:db8::1")]
    [InlineData("", null)]
    [InlineData("*", null)]
    [InlineData("a..b", null)]
    [InlineData("a_b", null)]
    [InlineData("bücher.example", null)]
    [InlineData("example.com:6440", null)]
    [InlineData("https://example.com", null)]
    [InlineData("10.1", null)]
    [InlineData("010.0.0.1", null)]
    [InlineData("10.0.0.256", null)]
    [InlineData("[::1]:6440", null)]
    [InlineData("fe80::1%1", null)]
    public void Names_are_normalized_or_rejected(string text, string? expected) =>
        Assert.Equal(expected, SubjectAltNames.Normalize(text));

    [Fact]
    public void The_first_server_gets_its_names_and_keeps_key_identity_and_validity()
    {
        var files = new CredentialFiles(_temp.FullName);
        ClusterAuthority.Found(files, "s1", TimeSpan.FromDays(1), DateTimeOffset.UtcNow.AddHours(-2));
        var before = files.Current;

        Keeper(files, "api.example.com", "2001:db8::1").Update();

        var after = new CredentialFiles(_temp.FullName).Current;
        string[] hosts =
        [
            "10.0.0.1",
            "s1",
            "localhost",
            "127.0.0.1",
            "::1",
            "kubernetes",
            "kubernetes.default.svc.cluster.local",
            "api.example.com",
            "2001:db8::1",
        ];
        Assert.All(hosts, host => Assert.True(after.Certificate.MatchesHostname(host, allowCommonName: false), host));
        Assert.Equal(before.Identity, before.Judge(after.Certificate, out _));
        Assert.Equal(before.Certificate.GetPublicKey(), after.Certificate.GetPublicKey());
        Assert.Equal(
            (before.Certificate.NotBefore, before.Certificate.NotAfter),
            (after.Certificate.NotBefore, after.Certificate.NotAfter)
        );
    }

    [Fact]
    public void A_certificate_is_replaced_only_when_the_names_change()
    {
        var files = ServerWith(_authority.Root);
        Keeper(files, "old.example.com", "S1").Update();
        var first = files.Current;

        Keeper(files, "old.example.com").Update();
        Assert.Same(first, files.Current);

        Keeper(files, "new.example.com").Update();
        Assert.True(files.Current.Certificate.MatchesHostname("new.example.com"));
        Assert.False(files.Current.Certificate.MatchesHostname("old.example.com"));
    }

    [Fact]
    public void A_server_that_has_joined_gets_its_names_once_it_has_the_CA()
    {
        var files = _authority.Server();
        var keeper = Keeper(files);
        keeper.Update();
        Assert.Empty(SubjectAltNames.Of(files.Current.Certificate).All);

        GiveAuthority(files, _authority.Root);
        keeper.Update();

        Assert.True(files.Current.Certificate.MatchesHostname("10.0.0.1"));
    }

    [Fact]
    public void During_a_rotation_each_certificate_keeps_its_root()
    {
        var next = RootAuthority.New(DateTimeOffset.UtcNow);
        var files = ServerWith(_authority.Root, next);
        var keeper = Keeper(files);
        using var key = CredentialFiles.NewKey();
        var issued = next.Sign(
            CredentialFiles.RequestFor(key),
            files.Current.Identity,
            DateTimeOffset.UtcNow,
            TimeSpan.FromDays(1)
        );

        keeper.Update();
        using var renewed = X509Certificate2.CreateFromPem(keeper.WithNames(issued));

        Assert.Equal(_authority.Root.Digest, files.Current.SignedBy);
        Assert.NotNull(Credential.Judge(renewed, [next.Certificate], out _));
        Assert.All([files.Current.Certificate, renewed], each => Assert.True(each.MatchesHostname("10.0.0.1")));
    }

    [Fact]
    public void Only_servers_get_names()
    {
        var names = SubjectAltNames.ForServer("s1", IPAddress.Loopback, []);
        using var key = CredentialFiles.NewKey();
        var request = new CertificateRequest("CN=joining", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.ToExtension());

        using var agent = X509Certificate2.CreateFromPem(
            _authority.Root.Sign(
                request.CreateSigningRequest(),
                new Identity(Purpose.Agent, "n1", "1"),
                DateTimeOffset.UtcNow,
                TimeSpan.FromDays(1)
            )
        );

        Assert.Empty(SubjectAltNames.Of(agent).All);
        Assert.Throws<CryptographicException>(() => _authority.Root.Reissue(agent, names));
    }

    static ServerCertificate Keeper(CredentialFiles files, params string[] extra) =>
        new(
            files,
            SubjectAltNames.ForServer("s1", IPAddress.Parse("10.0.0.1"), extra),
            NullLogger<ServerCertificate>.Instance
        );

    CredentialFiles ServerWith(params RootAuthority[] roots)
    {
        var files = _authority.Server();
        GiveAuthority(files, roots);
        return files;
    }

    static void GiveAuthority(CredentialFiles files, params RootAuthority[] roots)
    {
        var key = ClusterKey.New();
        ClusterAuthority.TakeKey(files, Convert.ToBase64String(key));
        files.WriteSecret(
            "authority.copy.json",
            new AuthorityRecord([.. roots.Select(root => StoredRoot.Of(root, key))]).ToJson()
        );
    }
}
