using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Oci;

namespace Orchestrator.ControlPlane.Tests.Registry;

public sealed class PlatformBuildTests : MixedCluster
{
    readonly List<string> _called = [];

    [Fact]
    public async Task Each_platform_is_built_on_its_node_and_the_tag_moves_after_the_last()
    {
        await UseBuildersAsync(ImageFor);
        BuildStart start = new() { Architectures = { "arm64", "amd64" }, PreferredNode = "x2" };
        start.Built.Add(await BuildAsync(start));
        Assert.Empty(Servers.Index.Tags());
        var digest = await BuildAsync(start);

        Assert.Equal(["pi", "x2"], _called);
        Assert.Equal(digest, $"{Servers.Index.Tag("web", "1")?.Digest}");
        await AssertIndexAsync();
    }

    [Fact]
    public async Task Without_a_platform_a_build_keeps_the_last_architecture_or_takes_the_commonest()
    {
        await UseBuildersAsync(ImageFor);
        Assert.Equal($"{Amd.Digest}", await BuildAsync(new() { PreferredNode = "pi" }));
        Servers.Clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal($"{Arm.Digest}", await BuildAsync(new() { Platform = "linux/aarch64" }));
        Assert.Equal($"{Arm.Digest}", await BuildAsync(new()));
    }

    [Fact]
    public async Task A_platform_that_can_not_be_built_fails_and_moves_no_tag()
    {
        await UseBuildersAsync(_ => Amd);
        await FailsAsync(
            new() { Architectures = { "amd64", "s390x" } },
            "linux/s390x: the nodes are linux/amd64,linux/arm64"
        );
        await FailsAsync(new() { Architectures = { "arm64" }, Node = "x1" }, "x1 is linux/amd64");
        await FailsAsync(new() { Platform = "linux/amd64,linux/arm64" }, "is not supported"); // an older client makes one call
        Assert.Empty(_called);
        await FailsAsync(new() { Architectures = { "arm64" } }, "the base image is for linux/amd64");
        await FailsAsync(
            new() { Architectures = { "arm64", "amd64" }, Built = { $"{Arm.Digest}" } },
            "has no image web@"
        );
        Assert.Empty(Servers.Index.Tags());

        await BuildAsync(new() { Architectures = { "s390x", "amd64" }, SkipAbsentArchitectures = true });
        Assert.Single(Servers.Index.Tags());

        async Task FailsAsync(BuildStart start, string message) =>
            Assert.Contains(message, (await Assert.ThrowsAsync<RpcException>(() => BuildAsync(start))).Status.Detail);
    }

    [Fact]
    public async Task An_import_keeps_the_architectures_of_the_nodes_and_goes_only_to_those()
    {
        Servers.Agent = node => Respond(node);
        var reply = await ImportAsync(ImportAndBackupTests.Layout(Arm, "web:1"));
        Assert.Equal(["pi"], _called);
        Assert.Contains("nothing is imported for the amd64 nodes", Assert.Single(reply.Warnings));

        await ImportAsync(ImportAndBackupTests.Layout(Both, [Both, .. Amd.Parts, .. Arm.Parts], "web:1"));
        Assert.Equal(["pi", "pi", "x1", "x2"], _called);
        await AssertIndexAsync();
    }

    async Task AssertIndexAsync()
    {
        var index = ImageJson.Read(
            (await Servers.Client().GetAsync("web/manifests/1")).Body,
            ImageJson.Default.ManifestDocument,
            "index"
        );
        foreach (var image in (SampleImage[])[Amd, Arm])
        {
            Assert.Equal($"{image.Digest}", HostPlatform.Choose(index, "web", image.Architecture).Digest);
            Assert.True(await Servers.Client().HasAsync("web", image));
        }
    }

    // The registry has the blobs already, so a node sends only its manifest.
    async Task UseBuildersAsync(Func<string, SampleImage> resultOn)
    {
        await Servers.Client().PushAsync("base", null, Amd);
        await Servers.Client().PushAsync("base", null, Arm);
        Servers.Agent = node =>
            Respond(
                node,
                new() { Node = node },
                new() { Manifest = ByteString.CopyFrom(resultOn(node).Manifest.Bytes) }
            );
    }

    NodeCall Respond(string node, params BuildReply[] replies)
    {
        _called.Add(node);
        var output = Channel.CreateUnbounded<Frame>();
        foreach (var reply in replies)
            output.Writer.TryWrite(new() { Data = reply.ToByteString() });
        output.Writer.TryWrite(new() { Finish = new() });
        return new(Channel.CreateUnbounded<Frame>(), output, () => { });
    }

    async Task<string> BuildAsync(BuildStart start)
    {
        using var call = new Contracts.Builds.BuildsClient(Servers.Channel()).Build();
        await call.RequestStream.WriteAsync(new() { Start = new(start) { Tags = { "web:1" } } });
        return (await call.ResponseStream.ReadAllAsync().LastAsync()).Digest;
    }

    async Task<ImportImageReply> ImportAsync(byte[] archive)
    {
        using var call = new Cluster.ClusterClient(Servers.Channel()).ImportImage();
        await call.RequestStream.WriteAsync(new() { Start = new() });
        await call.RequestStream.WriteAsync(new() { Data = ByteString.CopyFrom(archive) });
        await call.RequestStream.CompleteAsync();
        return await call;
    }
}
