using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Oci;
using Orchestrator.Oci.Client;

namespace Orchestrator.NodeAgent.Tests.Images;

/// <summary>Passwords, tokens, credential helpers and certificates for registries.</summary>
public sealed class RegistryLoginTests : IDisposable
{
    readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("Basic", """{"username": "user", "password": "pass"}""")]
    [InlineData("Bearer", """{"auth": "dXNlcjpwYXNz"}""")]
    [InlineData("Bearer", """{"auth": "MDAwMDo=", "identitytoken": "refresh"}""")]
    [InlineData("Bearer", """{"registrytoken": "secret-token"}""")]
    public async Task The_login_file_is_read_again_for_each_pull(string authentication, string login)
    {
        await using var registry = await StartAsync(authentication);
        using var images = Store();
        WriteAuth($$"""{"auths": {"{{registry.Host}}": {"username": "user", "password": "expired"} } }""");
        var refused = await Assert.ThrowsAsync<ImageException>(() => PullAsync(images, registry.Host));

        WriteAuth($$"""{"auths": {"other.example": {}, "{{registry.Host}}": {{login}} } }""");

        Assert.Single((await PullAsync(images, registry.Host)).Layers);
        Assert.Equal(ImageFault.Unauthorized, refused.Fault);
    }

    [Fact]
    public async Task The_copy_of_a_private_image_is_only_for_pods_whose_login_may_pull_it()
    {
        await using var registry = await StartAsync("Basic");
        using var images = Store();
        WriteAuth("{}");
        var name = $"{registry.Host}/web:1";
        (string, string)[] Login(string password) =>
            [("login", $$"""{"auths": {"{{registry.Host}}": {"username": "user", "password": "{{password}}"} } }""")];
        var pulled = await images.EnsureAsync(name, ImagePullPolicy.IfNotPresent, Login("pass"), default);

        foreach (var image in (string[])[name, $"{name}@{pulled.Content.Manifest}"])
        foreach (var policy in (ImagePullPolicy[])[ImagePullPolicy.IfNotPresent, ImagePullPolicy.Never])
        foreach (
            var secrets in ((string, string)[][])
                [
                    [],
                    Login("wrong"),
                ]
        )
            await Assert.ThrowsAsync<ImageException>(() => images.EnsureAsync(image, policy, secrets, default));

        // Never asks no registry, and a rollback names the tag with its digest.
        foreach (var image in (string[])[name, $"{name}@{pulled.Content.Manifest}"])
            Assert.Equal(
                pulled.Layers,
                (await images.EnsureAsync(image, ImagePullPolicy.Never, Login("pass"), default)).Layers
            );
    }

    [Fact]
    public async Task A_credential_helper_is_run_for_the_nodes_file_and_never_for_a_Secret()
    {
        await using var registry = await StartAsync("Bearer");
        var helper = Path.GetRandomFileName().Replace(".", "", StringComparison.Ordinal);
        var config = $$"""{"credHelpers": {"{{registry.Host}}": "{{helper}}"} }""";
        using var images = Store();
        WriteAuth(config);
        var missing = await Assert.ThrowsAsync<ImageException>(() => PullAsync(images, registry.Host));
        Assert.Contains($"docker-credential-{helper} can't be started", missing.Message, StringComparison.Ordinal);

        var path = Environment.GetEnvironmentVariable("PATH");
        var program = _directory[$"docker-credential-{helper}"];
        // Written by another process: a descriptor that a concurrent fork inherits would make it "text file busy".
        var script = $$"""
            #!/bin/sh
            [ "$1 $(cat)" = "get {{registry.Host}}" ] && echo '{"Username": "user", "Secret": "pass"}'
            """;
        await Given.RunAsync("sh", "-c", """printf '%s\n' "$1" >"$2" && chmod +x "$2" """, "sh", script, program);
        Environment.SetEnvironmentVariable("PATH", $"{path}:{_directory.Path}");
        try
        {
            await PullAsync(images, registry.Host);
            WriteAuth("{}");
            var refused = await Assert.ThrowsAsync<ImageException>(() =>
                images.EnsureAsync($"{registry.Host}/web:1", ImagePullPolicy.Always, [("login", config)], default)
            );
            Assert.Equal(ImageFault.Unauthorized, refused.Fault);
        }
        finally
        {
            Environment.SetEnvironmentVariable("PATH", path);
        }
    }

    [Fact]
    public async Task A_private_CA_and_a_client_certificate_open_the_real_registry_without_a_restart()
    {
        string[] key = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];
        await Given.RunAsync([
            .. key,
            "-subj",
            "/CN=ca",
            "-keyout",
            _directory["ca.key"],
            "-out",
            _directory["ca.crt"],
        ]);
        await Given.RunAsync([
            .. key,
            .. (string[])["-subj", "/CN=both", "-CA", _directory["ca.crt"], "-CAkey", _directory["ca.key"]],
            .. (string[])["-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"],
            .. (string[])["-keyout", _directory["both.key"], "-out", _directory["both.cert"]],
        ]);
        await using var registry = await DebianRegistry.StartAsync(
            $"{{certificate: {_directory["both.cert"]}, key: {_directory["both.key"]}, clientcas: [{_directory["ca.crt"]}]}}"
        );
        Small().WriteLayout(_directory["layout"]);
        var own = Directory.CreateDirectory(_directory[$"certs/{registry.Host}"]).FullName;
        using var images = Store();
        WriteAuth("{}");

        var untrusted = await Assert.ThrowsAsync<ImageException>(() => PullAsync(images, registry.Host));
        Install("ca.crt");
        var anonymous = await Assert.ThrowsAsync<ImageException>(() => PullAsync(images, registry.Host));
        Install("both.cert", "both.key");
        await registry.PushAsync(_directory["layout"], "web:1", certificates: own);

        Assert.Single((await PullAsync(images, registry.Host)).Layers);
        Assert.Contains($"a private CA belongs in {own}/ca.crt", untrusted.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("private CA", anonymous.Message, StringComparison.Ordinal);

        void Install(params string[] files) =>
            Array.ForEach(files, file => File.Copy(_directory[file], Path.Combine(own, file)));
    }

    static ImageBuilder Small() => new ImageBuilder().Layer(tar => tar.File("greeting", "hello"));

    static async Task<TestRegistry> StartAsync(string authentication)
    {
        var registry = await TestRegistry.StartAsync();
        registry.Put("1", Small());
        registry.Authentication = authentication;
        return registry;
    }

    static Task<LocalImage> PullAsync(ImageStore images, string host) =>
        images.EnsureAsync($"{host}/web:1", ImagePullPolicy.Always, default);

    void WriteAuth(string text) => File.WriteAllText(_directory["auth.json"], text);

    ImageStore Store() =>
        new(
            "n1",
            _directory["images"],
            new RegistryOptions { AuthFile = _directory["auth.json"], CertificateDirectory = _directory["certs"] },
            new ImageLimits()
        );
}
