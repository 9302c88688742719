using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Tests.Volumes;
using Orchestrator.Model.Meta;
using Orchestrator.Registry;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Tests.Registry;

/// <summary>Promotion between namespaces, and the images of an application's kept releases.</summary>
public sealed class ReleaseImageTests : PartialRestoreWorld
{
    const string Staging = "orch.internal/staging/web",
        Shop = "orch.internal/shop/web";

    [Fact]
    public async Task A_copy_has_the_same_digests_belongs_to_its_namespace_and_outlives_its_source()
    {
        await StartAsync();
        var client = Servers.Client();
        SampleImage[] images = [new("code"), new("code", Architecture: "arm64")];
        foreach (var image in images)
            await client.PushAsync(Staging, null, image);
        var index = Content.Index([.. images.Select(each => each.Manifest)]);
        (await client.SendAsync("PUT", $"{Staging}/manifests/1", index)).Is(System.Net.HttpStatusCode.Created);
        var used = Servers.Index.UsedBytes();

        var promoter = await UserAsync("promoter", ("staging", "'get'"), ("shop", "'create'"));
        var copy = await Servers
            .Grpc(promoter)
            .CopyAsync(new() { Source = $"{Staging}:latest@{index.Digest}", Target = Shop });

        Assert.Equal(($"{Shop}:latest", $"{index.Digest}", used), (copy.Name, copy.Digest, Servers.Index.UsedBytes()));
        await Servers.Grpc().RemoveAsync(new() { Name = $"{Staging}:1" });
        await Servers.Grpc().PruneAsync(new() { IgnoreHistory = true, Unfinished = true });
        Assert.Empty(Servers.Index.Manifests(Staging));
        var reader = Servers.ClientAs(await UserAsync("reader", ("shop", "'get'")));
        Assert.Equal(index.Bytes, (await reader.GetAsync($"{Shop}/manifests/{index.Digest}")).Body);
        foreach (var image in images)
            Assert.True(await reader.HasAsync(Shop, image));
    }

    [Theory]
    [InlineData("'create'", "'create'", ":1", "", StatusCode.PermissionDenied)]
    [InlineData("'get'", "'get'", ":1", "", StatusCode.PermissionDenied)]
    [InlineData("'get'", "'create'", ":2", "", StatusCode.NotFound)]
    [InlineData(
        "'get'",
        "'create'",
        ":1",
        "@sha256:0000000000000000000000000000000000000000000000000000000000000000",
        StatusCode.InvalidArgument
    )]
    public async Task A_copy_needs_both_rights_an_image_and_a_name(
        string inStaging,
        string inShop,
        string source,
        string target,
        StatusCode expected
    )
    {
        await StartAsync();
        await Servers.Client().PushAsync(Staging, "1", new("code"));
        var user = Servers.Grpc(await UserAsync("user", ("staging", inStaging), ("shop", inShop)));

        var failure = await Assert.ThrowsAsync<RpcException>(async () =>
            await user.CopyAsync(new CopyImageRequest { Source = Staging + source, Target = Shop + target })
        );

        Assert.Equal(expected, failure.StatusCode);
        Assert.Empty(Servers.Index.Blobs(Shop));
    }

    [Fact]
    public async Task A_kept_release_keeps_its_untagged_images_but_none_of_another_namespace()
    {
        await StartAsync();
        var client = Servers.Client();
        var (own, shared, foreign, dropped) = (
            await client.PushAsync(Shop, "latest", new("own")),
            await client.PushAsync("base", "latest", new("shared")),
            await client.PushAsync(Staging, "latest", new("foreign")),
            await client.PushAsync(Shop, "latest", new("dropped"))
        );
        foreach (var repository in (string[])[Shop, "base", Staging])
            await client.PushAsync(repository, "latest", new("newest"));
        var lines = $@"{Shop}:latest@{own.Digest}\nbase@{shared.Digest}\n{Staging}@{foreign.Digest}\nnot @ name";
        await CreateAsync("v1", "ConfigMap", "shop/shop.deploy.state", $"'data':{{'{ReleaseImages.Key}':'{lines}'}}");
        await CreateAsync(
            "v1",
            "ConfigMap",
            "shop/other",
            $"'data':{{'{ReleaseImages.Key}':'{Shop}@{dropped.Digest}'}}"
        );

        var pruned = await Servers.Grpc().PruneAsync(new() { IgnoreHistory = true });

        Assert.Equal([$"{Shop}@{dropped.Digest}", $"{Staging}@{foreign.Digest}"], pruned.Deleted.Order());
        var reader = await UserAsync("reader", ("shop", "'get'"));
        Assert.True(await Servers.ClientAs(reader).HasAsync(Shop, own));
        var found = await Servers.Grpc(reader).GetAsync(new() { Name = $"{Shop}:latest@{own.Digest}" });
        Assert.Equal(($"{own.Digest}", true), (found.Digest, found.InUse));
    }

    async Task StartAsync()
    {
        await CreateAsync("v1", "Namespace", "/staging");
        while (ImageOwnerTask.Next(State, Servers.Clock.GetUtcNow(), $"{Guid.NewGuid()}") is [_, ..] operations)
            await Servers.WriteAsync([.. operations]);
    }

    async Task<CredentialFiles> UserAsync(string name, params (string Namespace, string Verbs)[] rights)
    {
        foreach (var (@namespace, verbs) in rights)
            await GrantAsync(name, @namespace, verbs, "'images'");
        return Servers.Authority.Give(UserRecord.FindOrNew(State, name).IdentityWith([]));
    }
}
