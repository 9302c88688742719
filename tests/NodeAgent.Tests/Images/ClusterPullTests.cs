using System.Net;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Tests.Images;

/// <summary>How a node chooses between the cluster's registry, its own copy and an outside registry.</summary>
public sealed class ClusterPullTests : IDisposable
{
    readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(ImagePullPolicy.IfNotPresent)]
    [InlineData(ImagePullPolicy.Never)]
    public async Task A_tag_that_was_pushed_again_is_what_the_next_pod_runs(ImagePullPolicy policy)
    {
        await using var server = await TestRegistry.StartAsync(asServer: true);
        using var images = Store(server);
        foreach (var version in (string[])["one", "two"])
        {
            server.Put("1", Version(version));
            Assert.Equal(version, VersionOf(await images.EnsureAsync("web:1", policy, default)));
        }
    }

    [Fact]
    public async Task A_layer_comes_from_another_server_when_one_fails()
    {
        await using var failing = await TestRegistry.StartAsync(asServer: true);
        await using var healthy = await TestRegistry.StartAsync(asServer: true);
        var image = Version("one");
        failing.Put("1", image);
        healthy.Put("1", image);
        failing.DamageBlobs();
        using var images = Store(failing, healthy);

        Assert.Equal("one", VersionOf(await images.EnsureAsync("web:1", null, default)));
    }

    [Fact]
    public async Task Without_a_server_the_nodes_copy_runs_and_no_outside_image_takes_a_name_that_may_be_the_clusters()
    {
        await using var server = await TestRegistry.StartAsync(asServer: true);
        await using var outside = await TestRegistry.StartAsync();
        server.Put("1", Version("ours"));
        outside.Put("1", Version("theirs"));
        outside.Put("2", Version("theirs"));
        using var images = Store(server);
        await images.EnsureAsync($"{outside.Host}/web:1", ImagePullPolicy.Always, default);
        server.Intercept = (context, _) =>
        {
            context.Response.StatusCode = 503;
            return Task.FromResult(true);
        };
        PullRequest restart = new([], new PullProgress()) { IsRestart = true };

        var kept = await images.EnsureAsync($"{outside.Host}/web:1", ImagePullPolicy.Always, restart, default);
        var unknown = await Assert.ThrowsAsync<ImageException>(() =>
            images.EnsureAsync($"{outside.Host}/web:2", null, restart, default)
        );

        Assert.Equal("ours", VersionOf(kept));
        Assert.Contains("the cluster's registry is unavailable", unknown.Message, StringComparison.Ordinal);
        Assert.Empty(outside.Requests);
    }

    [Fact]
    public async Task An_image_imported_on_the_node_runs_with_the_tag_latest()
    {
        await using var server = await TestRegistry.StartAsync(asServer: true);
        await using var outside = await TestRegistry.StartAsync();
        using var images = Store(server);
        Version("imported").WriteLayout(_directory["layout"]);
        await images.ImportAsync(_directory["layout"], $"{outside.Host}/web", default);

        Assert.Equal("imported", VersionOf(await images.EnsureAsync($"{outside.Host}/web", null, default)));
    }

    static ImageBuilder Version(string text) => new ImageBuilder().Layer(tar => tar.File("version", text));

    static string VersionOf(LocalImage image) => File.ReadAllText(Path.Combine(image.Layers[0], "version"));

    ImageStore Store(params TestRegistry[] servers) =>
        NodeAgentService.OpenImages(
            new NodeAgentOptions
            {
                NodeName = "n1",
                Address = IPAddress.Loopback,
                DataDirectory = _directory["data"],
                RunDirectory = _directory["run"],
                Servers = [.. servers.Select(server => new Uri($"http://{server.Host}"))],
            }
        );
}
