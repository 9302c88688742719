using Orchestrator.Oci.Client;

namespace Orchestrator.NodeAgent.Tests.Images;

public sealed class DockerConfigTests
{
    [Fact]
    public void What_docker_login_has_written_is_read()
    {
        var config = DockerConfig.Parse(
            """
            {"auths": {
              "https://index.docker.io/v1/": {"auth": "bWU6c2U6Y3JldA=="},
              "https://index.docker.io/v1/access-token": {"auth": "bWU6"},
              "registry.example:5000": {"username": "you", "password": "word"},
              "unpadded.example": {"auth": "bWU6c2U6Y3JldA"},
              "helped.example": {}
            }, "credsStore": "desktop"}
            """
        );

        Assert.Equal([new RegistryCredential("me", "se:cret")], config.Match("docker.io", "library/nginx"));
        Assert.Equal([new RegistryCredential("you", "word")], config.Match("registry.example:5000", "web"));
        Assert.Equal([new RegistryCredential("me", "se:cret")], config.Match("unpadded.example", "web"));
        Assert.Empty(config.Match("helped.example", "web"));
    }

    [Theory]
    [InlineData("*.example", "a.example", "web", true)]
    [InlineData("*.example", "a.b.example", "web", false)]
    [InlineData("*.example", "example", "web", false)]
    [InlineData("*.dkr.*.example", "1.dkr.eu.example", "web", true)]
    [InlineData("app*.example", "app1.example", "web", true)]
    [InlineData("*.example/team", "a.example", "team/web", true)]
    [InlineData("*.example/team", "a.example", "other/web", false)]
    [InlineData("https://a.example/v2/", "a.example", "web", true)]
    [InlineData("a.example", "a.example:5000", "web", false)]
    [InlineData("a.example:5000", "a.example:5001", "web", false)]
    [InlineData("a.example.*", "a.example:5000", "web", false)]
    [InlineData("a.example", "a.example.evil", "web", false)]
    public void An_entry_matches_as_for_the_kubelet(string key, string host, string repository, bool matches) =>
        Assert.Equal(matches ? 1 : 0, Config(key).Match(host, repository).Count);

    [Fact]
    public void Every_match_is_tried_and_the_most_specific_first() =>
        Assert.Equal(
            ["a.example/team/web", "a.example/team", "a.example", "*.example", "a.example/other"],
            Config("a.example/other", "*.example", "a.example", "a.example/team/web", "a.example/team")
                .Match("a.example", "team/web")
                .Select(login => login.Username)
        );

    [Theory]
    [InlineData("secret")]
    [InlineData("""{"auths": ["secret"]}""")]
    [InlineData("""{"auths": {"a.example": {"auth": "secret"}}}""")]
    [InlineData("""{"auths": {"a.example": "secret"}}""")]
    public void Malformed_text_is_rejected_without_being_quoted(string text) =>
        Assert.DoesNotContain(
            "secret",
            Assert.Throws<FormatException>(() => DockerConfig.Parse(text)).Message,
            StringComparison.Ordinal
        );

    static DockerConfig Config(params string[] keys) =>
        DockerConfig.Parse(
            $$"""{"auths": { {{string.Join(',', keys.Select(key => $$""" "{{key}}": {"username": "{{key}}", "password": "p"}"""))}} } }"""
        );
}
