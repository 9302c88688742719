using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Manifests.Text;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.Cli.Tests;

[SupportedOSPlatform("linux")]
public sealed class KubeconfigTests : IDisposable
{
    const string Existing = """
        apiVersion: v1
        kind: Config
        preferences: {}
        extensions:
        current-context: work
        clusters:
        - name: work
          cluster: {server: "https://work.example.com", proxy-url: "socks5://localhost:1080"}
        users:
        - name: work
          user:
            password: "0123"
            exec:
              command: login
              args: ["yes", "1e3"]
              env: null
        contexts:
        - name: work
          context: {cluster: work, user: work}
        """;

    readonly DirectoryInfo _temp = Directory.CreateTempSubdirectory("kubeconfig-");

    string Config => Path.Combine(_temp.FullName, "config");

    public void Dispose() => _temp.Delete(recursive: true);

    [Fact]
    public void A_new_file_is_private_and_embeds_the_credential()
    {
        var path = Path.Combine(_temp.FullName, ".kube", "config");

        KubeconfigFiles.Merge([path], Entry("a") with { Namespace = "123" });

        var config = Read(path);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        Assert.Equal("orch", config.At("current-context"));
        Assert.Equal("https://10.0.0.1:6440", config.At("clusters.0.cluster.server"));
        Assert.Equal(Encoded(Entry("a").Roots), config.At("clusters.0.cluster.certificate-authority-data"));
        Assert.Equal(Encoded("key of a"), config.At("users.0.user.client-key-data"));
        Assert.Equal(
            """{"cluster":"orch","user":"orch","namespace":"123"}""",
            config["contexts"]![0]!["context"]!.ToJsonString()
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Everything_else_stays_and_a_second_merge_changes_nothing(bool asJson)
    {
        File.WriteAllText(Config, asJson ? YamlBody.Parse(Existing)!.ToJsonString() : Existing);

        KubeconfigFiles.Merge([Config], Entry("a"));
        var once = File.ReadAllText(Config);
        KubeconfigFiles.Merge([Config], Entry("a"));

        Assert.Equal(once, File.ReadAllText(Config));
        var rest = Read(Config);
        foreach (var section in (string[])["clusters", "users", "contexts"])
            rest[section]!.AsArray().RemoveAt(1);
        rest["current-context"] = "work";
        Assert.Equal(YamlBody.Parse(Existing)!.ToJsonString(), rest.ToJsonString());
    }

    [Fact]
    public void Another_cluster_of_the_same_name_keeps_its_entries()
    {
        string[] names = [.. ((string[])["a", "b", "a", "b"]).Select(ca => KubeconfigFiles.Merge([Config], Entry(ca)))];

        Assert.Equal(["orch", "orch-2", "orch", "orch-2"], names);
        Assert.Equal(Encoded("key of a"), Read(Config).At("users.0.user.client-key-data"));
        Assert.Equal(Encoded("key of b"), Read(Config).At("users.1.user.client-key-data"));
    }

    [Fact]
    public void The_same_cluster_is_updated_and_keeps_its_namespace()
    {
        KubeconfigFiles.Merge([Config], Entry("a") with { Namespace = "shop" });
        var rotating = Entry("b") with { Roots = Entry("b").Roots + Entry("a").Roots, Server = "https://lb:6440" };

        Assert.Equal("orch", KubeconfigFiles.Merge([Config], rotating));

        Assert.Equal("https://lb:6440", Read(Config).At("clusters.0.cluster.server"));
        Assert.Equal(Encoded("key of b"), Read(Config).At("users.0.user.client-key-data"));
        Assert.Equal("shop", Read(Config).At("contexts.0.context.namespace"));
    }

    [Fact]
    public void An_entry_of_a_later_file_is_not_hidden()
    {
        var later = Path.Combine(_temp.FullName, "later");
        File.WriteAllText(later, "clusters: null\nusers: [{name: orch, user: {token: t}}]");

        Assert.Equal("orch-2", KubeconfigFiles.Merge([Config, later], Entry("a")));
    }

    [Fact]
    public void A_link_stays_a_link()
    {
        var target = Path.Combine(_temp.FullName, "target");
        File.WriteAllText(target, Existing);
        File.CreateSymbolicLink(Config, "target");

        KubeconfigFiles.Merge([Config], Entry("a"));

        Assert.Equal("target", new FileInfo(Config).LinkTarget);
        Assert.Equal("orch", Read(target).At("current-context"));
    }

    [Theory]
    [InlineData("clusters: [")]
    [InlineData("just text")]
    [InlineData("a: 1\na: 2")]
    [InlineData("a: 1\n---\nb: 2")]
    [InlineData("kind: Deployment")]
    [InlineData("users: {name: x}")]
    public void A_file_that_does_not_parse_is_left_alone(string text)
    {
        File.WriteAllText(Config, text);

        var failure = Assert.Throws<CliException>(() => KubeconfigFiles.Merge([Config], Entry("a")));

        Assert.Contains(Config, failure.Message, StringComparison.Ordinal);
        Assert.Equal(text, File.ReadAllText(Config));
        Assert.Single(_temp.GetFiles());
    }

    static KubeconfigEntry Entry(string ca) =>
        new(
            "orch",
            "https://10.0.0.1:6440",
            PemEncoding.WriteString("CERTIFICATE", Encoding.UTF8.GetBytes(ca)) + "\n",
            $"certificate of {ca}",
            $"key of {ca}",
            null
        );

    static JsonNode Read(string path) => YamlBody.Parse(File.ReadAllText(path))!;

    static string Encoded(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
