using System.Formats.Tar;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Oci;
using Orchestrator.Oci.Client;

namespace Orchestrator.NodeAgent.Tests.Images;

/// <summary>Images as real tools write them, seen from inside a container.</summary>
public sealed class ImageShapeTests : IDisposable
{
    readonly TemporaryDirectory _directory = new();

    public void Dispose()
    {
        RootFilesystem.Remove(_directory["container"]);
        _directory.Dispose();
    }

    [Fact]
    public async Task A_directory_that_a_layer_does_not_list_keeps_its_owner_mode_and_time()
    {
        var lowest = TarBytes.Make(tar =>
            tar.Add(Directory("tmp/", 0b1_111_111_111, 0, 1000))
                .Add(Directory("home/", 0b111_101_101, 0, 2000))
                .Add(Directory("home/app/", 0b111_000_000, 1234, 3000))
                .File("home/app/first", "")
                .File("replaced", "")
        );
        new ImageBuilder()
            .Layer(lowest)
            .Layer(tar => tar.File("unrelated", ""))
            .Layer(tar => tar.File("tmp/x", "").File("home/app/new/x", "").File("replaced/x", ""))
            .Layer(tar => tar.File("tmp/y", ""))
            .WriteLayout(_directory["layout"]);

        var root = await MountAsync();

        Assert.Equal("1777 0 1000\n755 0 2000\n700 1234 3000", await StatAsync("%a %u %Y", "tmp", "home", "home/app"));
        Assert.Equal("755 0\n755 0", await StatAsync("%a %u", "home/app/new", "replaced"));

        Task<string> StatAsync(string format, params string[] paths) =>
            Given.RunAsync(["stat", "-c", format, .. paths.Select(path => Path.Combine(root, path))]);

        static PaxTarEntry Directory(string name, int mode, int owner, long seconds) =>
            new(TarEntryType.Directory, name)
            {
                Mode = (UnixFileMode)mode,
                Uid = owner,
                ModificationTime = DateTimeOffset.FromUnixTimeSeconds(seconds),
            };
    }

    [Fact]
    public async Task A_layer_by_umoci_insert_is_unpacked()
    {
        var image = _directory["layout"] + ":1";
        File.WriteAllText(_directory["file"], "not a whole block");
        await Given.RunAsync("umoci", "init", "--layout", _directory["layout"]);
        await Given.RunAsync("umoci", "new", "--image", image);
        await Given.RunAsync("umoci", "insert", "--image", image, _directory["file"], "/etc/file");

        Assert.Equal("not a whole block", File.ReadAllText(Path.Combine(await MountAsync(), "etc/file")));
    }

    [Fact]
    public async Task An_image_of_more_layers_than_Docker_allows_is_mounted_in_order()
    {
        const int Layers = 130;
        ImageBuilder builder = new();
        for (var i = 0; i < Layers; i++)
            builder.Layer(tar => tar.File($"file{i}", "").File("last", $"{i}"));
        builder.WriteLayout(_directory["layout"]);

        var root = await MountAsync();

        Assert.Equal(Layers, Directory.GetFiles(root, "file*").Length);
        Assert.Equal($"{Layers - 1}", File.ReadAllText(Path.Combine(root, "last")));
    }

    [Theory]
    [InlineData("v4", "", "v2")]
    [InlineData("v9", "v1")]
    public void The_baseline_variant_of_an_index_is_chosen(params string[] variants)
    {
        List<Descriptor> entries =
        [
            .. variants.Select(variant => new Descriptor(null, null, 0) { Platform = new("amd64", "linux", variant) }),
        ];

        Assert.Same(entries[1], HostPlatform.Choose(new ManifestDocument { Manifests = entries }, "web"));
    }

    async Task<string> MountAsync()
    {
        using ImageStore images = new("n1", _directory["images"], new RegistryOptions(), new ImageLimits());
        await images.ImportAsync(_directory["layout"], "web:1", default);
        return RootFilesystem.Mount((await images.EnsureAsync("web:1", null, default)).Layers, _directory["container"]);
    }
}
