using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.Contracts;
using Orchestrator.Model.Outcomes;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Oci;
using State = Orchestrator.Contracts.VerifiedImage.Types.State;

namespace Orchestrator.NodeAgent.Tests.Images;

public sealed class RepairTests : IAsyncLifetime, IDisposable
{
    static readonly byte[] Archive = TarBytes.Make(tar =>
        tar.Directory("bin/")
            .File("bin/app", "program")
            .HardLink("bin/same", "bin/app")
            .Link("link", "bin")
            .File("etc/intact", "text")
            .File("etc/.wh..wh..opq", "")
            .File(".wh.deleted", "")
    );

    static readonly Dictionary<string, Action<string>> Damages = new()
    {
        ["emptied"] = layer => File.WriteAllText($"{layer}/bin/app", ""),
        ["flipped"] = layer => File.WriteAllText($"{layer}/bin/app", "prOgram"),
        ["longer"] = layer => File.AppendAllText($"{layer}/bin/app", "!"),
        ["file mode"] = layer => File.SetUnixFileMode($"{layer}/bin/app", UnixFileMode.None),
        ["directory mode"] = layer => File.SetUnixFileMode($"{layer}/bin", UnixFileMode.UserRead),
        ["lost directory"] = layer => Directory.Delete($"{layer}/bin", recursive: true),
        ["lost link"] = layer => File.Delete($"{layer}/link"),
        ["lost whiteout"] = layer => File.Delete($"{layer}/deleted"),
        ["stray directory"] = layer => Directory.CreateDirectory($"{layer}/stray/below"),
    };

    readonly TemporaryDirectory _directory = new();
    readonly HashSet<Digest> _running = [];
    TestRegistry _server = null!; // set before each test
    NodeAgentOptions _options = null!;
    ImageStore _images = null!;
    LocalImage _image = null!;

    public static TheoryData<string> DamageNames => [.. Damages.Keys];

    string Layer => _image.Layers[0];

    string App => $"{Layer}/bin/app";

    public async Task InitializeAsync()
    {
        _server = await TestRegistry.StartAsync(asServer: true);
        _server.Put("1", new ImageBuilder().Layer(Archive));
        _options = new()
        {
            NodeName = "n1",
            Address = IPAddress.Loopback,
            DataDirectory = _directory["data"],
            RunDirectory = _directory["run"],
            Servers = [new($"http://{_server.Host}")],
        };
        _images = NodeAgentService.OpenImages(_options);
        _image = await _images.EnsureAsync("web:1", null, default);
    }

    public async Task DisposeAsync() => await _server.DisposeAsync();

    public void Dispose()
    {
        _images.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [MemberData(nameof(DamageNames))]
    public async Task A_damaged_layer_is_repaired_from_its_blob(string damage)
    {
        var checksum = LayerChecksum.OfTree(Layer, default);
        Damages[damage](Layer);
        Assert.NotEqual(checksum, LayerChecksum.OfTree(Layer, default));
        _server.Requests.Clear();

        Assert.Equal(State.Repaired, await VerifyAsync());

        Assert.Equal(checksum, LayerChecksum.OfTree(Layer, default));
        Assert.True(LayerComparison.Matches(Layer, new MemoryStream(Archive), default));
        Assert.Empty(_server.Requests);
    }

    [Fact]
    public async Task An_archive_that_lists_a_path_twice_is_not_taken_for_damage()
    {
        _server.Put("1", new ImageBuilder().Layer(tar => tar.File("a", "first").File("a", "second")));
        await _images.EnsureAsync("web:1", null, default);
        Assert.Equal(State.Intact, await VerifyAsync());
    }

    [Fact]
    public async Task A_mounted_layer_keeps_its_intact_files_and_shows_the_repaired_ones()
    {
        File.WriteAllText(App, "");
        var rootfs = RootFilesystem.Mount(_image.Layers, _directory["container"]);
        try
        {
            Assert.Equal("", File.ReadAllText($"{rootfs}/bin/app"));
            Assert.Equal(State.Repaired, await VerifyAsync());
            Assert.Equal("text", File.ReadAllText($"{rootfs}/etc/intact"));
            RootFilesystem.Refresh(rootfs);
            Assert.Equal("program", File.ReadAllText($"{rootfs}/bin/app"));
        }
        finally
        {
            RootFilesystem.Remove(_directory["container"]);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    public async Task A_pull_replaces_damaged_blobs_and_index_files(string content)
    {
        Overwrite("blobs", content);
        Overwrite("names", content);
        Directory.Delete(Layer, recursive: true);
        Assert.Empty(_images.List());

        await _images.EnsureAsync("web:1", null, default);

        Assert.Equal("program", File.ReadAllText(App));
        Assert.Equal(State.Intact, await VerifyAsync());
    }

    [Fact]
    public async Task A_repair_fetches_by_digest_after_the_tag_has_moved()
    {
        _server.Put("1", new ImageBuilder().Layer(tar => tar.File("other", "")));
        Overwrite("blobs");
        File.WriteAllText(App, "");
        Assert.Equal(State.Repaired, await VerifyAsync());
        Assert.Equal("program", File.ReadAllText(App));
    }

    [Fact]
    public async Task The_only_copy_stays_and_is_reported_until_an_import_repairs_it()
    {
        EmptyRegistry();
        File.WriteAllText(_images.Blobs.PathOf(_image.Content.Layers[0].Blob), "");
        Assert.Equal(State.Failed, await VerifyAsync());
        Assert.Contains(_options.Outcomes.Report().Outcomes, IsFailedRepair);
        await _images.EnsureAsync("web:1", null, default);
        Assert.Equal("program", File.ReadAllText(App));

        File.WriteAllText(App, "");
        Overwrite("blobs");
        await ImportAsync("web:1");

        Assert.Equal("program", File.ReadAllText(App));
        Assert.DoesNotContain(_options.Outcomes.Report().Outcomes, IsFailedRepair);

        static bool IsFailedRepair(OutcomeMessage each) =>
            each is { Check: DependencyChecks.ImageRepair, ConsecutiveFailures: > 0 };
    }

    [Fact]
    public async Task A_drop_spares_what_runs_and_without_force_the_only_copy()
    {
        EmptyRegistry();
        Assert.Equal(State.Kept, await VerifyAsync(new() { Drop = true }));
        _running.Add(_image.Content.Manifest);
        Assert.Equal(State.Kept, await VerifyAsync(new() { Drop = true, Force = true }));
        Assert.True(File.Exists(App));
        _running.Clear();
        Assert.Equal(State.Dropped, await VerifyAsync(new() { Drop = true, Force = true }));
        Assert.Empty(Directory.GetFiles(_options.ImageDirectory, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task Imported_images_are_collected_if_the_registry_took_them()
    {
        await ImportAsync("web:1");
        await ImportAsync("web:local");
        Assert.Equal(
            [$"{_image.Name}"],
            await _images.CollectAsync(InUse(), DateTimeOffset.MaxValue, () => false, default)
        );
    }

    [Fact]
    public async Task A_crash_loop_has_its_image_verified_only_now_and_then()
    {
        FakeTimeProvider time = new();
        RepairQueue queue = new(_images, _options.Outcomes, time, NullLogger.Instance);
        ImageCopy copy = new(_image.Name, _image.Content.Manifest, []);
        await queue.VerifyAsync(copy, default);
        File.WriteAllText(App, "");
        await queue.VerifyAsync(copy, default);
        Assert.Equal("", File.ReadAllText(App));
        time.Advance(TimeSpan.FromMinutes(1));
        await queue.VerifyAsync(copy, default);
        Assert.Equal("program", File.ReadAllText(App));
    }

    async Task<State> VerifyAsync(VerifyImagesRequest? request = null) =>
        Assert.Single(await new ImageVerification(_images, () => [], InUse).RunAsync(request ?? new(), default)).State;

    ImagesInUse InUse() => new(new HashSet<ImageName>(), _running);

    async Task ImportAsync(string name)
    {
        new ImageBuilder().Layer(Archive).WriteLayout(_directory["layout"]);
        await _images.ImportAsync(_directory["layout"], name, default);
    }

    void EmptyRegistry() =>
        _server.Intercept = (context, _) =>
        {
            context.Response.StatusCode = 404;
            return Task.FromResult(true);
        };

    void Overwrite(string part, string content = "")
    {
        foreach (var file in Directory.GetFiles($"{_options.ImageDirectory}/{part}", "*", SearchOption.AllDirectories))
            File.WriteAllText(file, content);
    }
}
