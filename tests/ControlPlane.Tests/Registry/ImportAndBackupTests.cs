using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Registry;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Tests.Registry;

public sealed class ImportAndBackupTests : IAsyncLifetime
{
    RegistryServers _servers = null!; // set before each test

    public async Task InitializeAsync() => _servers = await RegistryServers.StartAsync();

    public async Task DisposeAsync() => await _servers.DisposeAsync();

    [Fact]
    public async Task An_import_stores_each_name_of_a_compressed_archive_although_no_node_is_ready()
    {
        SampleImage image = new("a");
        using MemoryStream packed = new();
        await using (GZipStream gzip = new(packed, CompressionLevel.Fastest))
            await gzip.WriteAsync(Layout(image, "web:1", "registry.example:5000/shop/web:2"));
        var reply = await ImportAsync(packed.ToArray());
        Assert.Equal(
            ["docker.io/library/web:1", "registry.example:5000/shop/web:2"],
            reply.Stored.Select(each => each.Name)
        );
        Assert.True(await _servers.Client().HasAsync("registry.example__5000/shop/web", image));
        Assert.Equal(
            ["registry.example:5000/shop/web:2", "web:1"],
            (await _servers.Grpc().ListAsync(new())).Images.Select(each => each.Name)
        );
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(_servers[0].Directory, "incoming")));
    }

    [Fact]
    public async Task An_archive_that_is_damaged_or_for_another_platform_is_rejected_whole()
    {
        var good = Layout(new("the layer"), "web:1");
        var altered = good.ToArray();
        altered[altered.AsSpan().IndexOf("the layer"u8)]++;
        (byte[] Archive, string Message)[] cases =
        [
            (Layout(new("a", Architecture: "arm64"), "web:1"), "web:1 is for linux/arm64"),
            (altered, "does not match its digest"),
            (good[..1300], "not an intact tar archive"),
        ];
        foreach (var (archive, message) in cases)
            Assert.Contains(
                message,
                (await Assert.ThrowsAsync<RpcException>(() => ImportAsync(archive))).Status.Detail
            );
        Assert.Empty(_servers.Index.Files());
        Assert.Empty(Directory.GetFiles(_servers[0].Directory, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_backup_with_images_restores_them_although_they_were_removed_while_it_was_written()
    {
        var image = await _servers.Client().PushAsync("web", "1", new("the layer"));
        var images = _servers[0].Get<RegistryBackup>();
        using (images.HoldFiles())
        {
            using var backup = await _servers[0].Store.ExportAsync(null, default);
            await _servers.Grpc().RemoveAsync(new() { Name = "web:1" });
            await SaveAsync(await images.OpenAsync(backup, default), "backup");
        }

        var (index, missing) = await RestoreAsync("backup", "new");
        Assert.Empty(missing);
        Assert.Equal(image.Digest, index.Resolve("web", "1")?.Digest);
        Assert.All(image.Parts, part =>
            Assert.Equal(part.Bytes, File.ReadAllBytes(_servers.Temp[$"new/registry/blobs/sha256/{part.Digest.Hex}"]))
        );

        var bytes = await File.ReadAllBytesAsync(_servers.Temp["backup"]);
        bytes[bytes.AsSpan().IndexOf("the layer"u8)]++;
        await File.WriteAllBytesAsync(_servers.Temp["damaged"], bytes);
        await Assert.ThrowsAsync<ImageException>(() => RestoreAsync("damaged", "other"));
        Assert.False(Directory.Exists(_servers.Temp["other/store"]));
    }

    [Fact]
    public async Task A_backup_without_images_restores_those_that_the_machine_has_whole()
    {
        var (whole, partial) = (
            await _servers.Client().PushAsync("web", "1", new("a")),
            await _servers.Client().PushAsync("web", "2", new("b"))
        );
        await _servers.Client().SendAsync("PUT", "web/manifests/both", Content.Index(whole.Manifest, partial.Manifest));
        using var backup = await _servers[0].Store.ExportAsync(null, default);
        await SaveAsync(backup.Content, "backup");
        File.Delete(_servers[0].PathOf(partial.Layer.Digest));
        Directory.CreateDirectory(_servers.Temp["new"]);
        Directory.Move(_servers[0].Directory, _servers.Temp["new/registry"]);

        var (index, missing) = await RestoreAsync("backup", "new");
        Assert.Equal(["web:2", "web:both"], missing);
        Assert.Equal(whole.Digest, Assert.Single(index.Manifests()).Digest);
    }

    [Fact]
    public async Task The_framework_reads_the_archives_that_we_write()
    {
        var name = $"blobs/sha512/{new string('a', 128)}";
        using MemoryStream archive = new();
        var tar = new TarFiles(archive);
        await tar.AddAsync("blobs/", [], default);
        await tar.AddAsync(name, [1, 2, 3], default);
        await tar.AddAsync("huge", 9L << 30, _ => Task.CompletedTask, default);
        // Unseekable, so the last one's content is not missed.
        using TarReader reader = new(new GZipStream(Compressed(archive.ToArray()), CompressionMode.Decompress));
        (string?, long?)[] read =
        [
            .. Enumerable.Range(0, 3).Select(_ => reader.GetNextEntry()).Select(entry => (entry?.Name, entry?.Length)),
        ];
        Assert.Equal([("blobs/", 0), (name, 3), ("huge", 9L << 30)], read);

        static MemoryStream Compressed(byte[] content)
        {
            using MemoryStream packed = new();
            using (GZipStream gzip = new(packed, CompressionLevel.Fastest))
                gzip.Write(content);
            return new(packed.ToArray());
        }
    }

    internal static byte[] Layout(SampleImage image, params string[] names) =>
        Layout(image.Manifest, image.Parts, names);

    internal static byte[] Layout(Content root, Content[] parts, params string[] names)
    {
        var entries = names.Select(name =>
            $$$"""{{{root.Descriptor[..^1]}}},"annotations":{"io.containerd.image.name":"{{{name}}}"}}"""
        );
        var files = parts.ToDictionary(part => $"blobs/sha256/{part.Digest.Hex}");
        files["index.json"] = Content.Of($$"""{"schemaVersion":2,"manifests":[{{string.Join(',', entries)}}]}""");
        using MemoryStream archive = new();
        using (TarWriter tar = new(archive))
            foreach (var (name, content) in files)
                tar.WriteEntry(
                    new UstarTarEntry(TarEntryType.RegularFile, name)
                    {
                        DataStream = new MemoryStream(content.Bytes),
                        ModificationTime = DateTimeOffset.UnixEpoch,
                    }
                );
        return archive.ToArray();
    }

    async Task<ImportImageReply> ImportAsync(byte[] archive)
    {
        using var call = new Cluster.ClusterClient(_servers.Channel()).ImportImage();
        await call.RequestStream.WriteAsync(new() { Start = new() });
        await call.RequestStream.WriteAsync(new() { Data = ByteString.CopyFrom(archive) });
        await call.RequestStream.CompleteAsync();
        return await call;
    }

    async Task SaveAsync(Stream content, string name)
    {
        await using var file = File.Create(_servers.Temp[name]);
        await content.CopyToAsync(file);
    }

    async Task<(RegistryIndex Index, IReadOnlyList<string> Missing)> RestoreAsync(string backup, string directory)
    {
        var root = Directory.CreateDirectory(_servers.Temp[directory]).FullName;
        IPEndPoint self = new(IPAddress.Loopback, 1);
        StoreOptions options = new($"{root}/store", self, [new(self, new Uri("http://127.0.0.1:1"))]);
        var (content, missing) = await RegistryRestore.RunAsync(
            _servers.Temp[backup],
            options,
            new($"{root}/registry") { MinFreeBytes = 0 },
            new([]),
            default
        );
        return (new(content.State), missing);
    }
}
