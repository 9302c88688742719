using Orchestrator.Oci.Client;

namespace Orchestrator.NodeAgent.Tests.Images;

public sealed class RegistryAuthTests
{
    [Fact]
    public void What_docker_login_has_written_is_read_by_the_registries_of_images()
    {
        var known = RegistryAuth.Read("""
            {"auths": {
              "https://index.docker.io/v1/": {"auth": "bWU6c2U6Y3JldA=="},
              "https://index.docker.io/v1/access-token": {"auth": "bWU6"},
              "registry.example:5000": {"username": "you", "password": "word"}
            }}
            """);
        Assert.Equal(new RegistryCredential("me", "se:cret"), known["docker.io"]);
        Assert.Equal(new RegistryCredential("you", "word"), known["registry.example:5000"]);
    }

    [Theory]
    [InlineData("secret")]
    [InlineData("""{"credsStore": "secretservice"}""")]
    [InlineData("""{"auths": {"a.example": {}}}""")]
    [InlineData("""{"auths": ["secret"]}""")]
    public void Anything_else_is_refused_without_being_repeated(string text) =>
        Assert.DoesNotContain("secret\"", Assert.Throws<FormatException>(() => RegistryAuth.Read(text)).Message, StringComparison.Ordinal);
}
