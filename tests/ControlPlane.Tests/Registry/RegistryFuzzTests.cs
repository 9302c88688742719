using System.Text;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Registry;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Registry;

/// <summary>Mutations of valid input, from a seed: each is accepted, or rejected with an error of ours.</summary>
public sealed class RegistryFuzzTests
{
    static readonly SampleImage Image = new("a");

    static readonly string[] Fragments =
    [
        .. "null [] {} -1 1e99 \"\" \" \\ud800 , : .. / /../ %2e%2e %2F %00 _ sha256: blobs uploads ? & = - 99999999999999999999".Split(
            ' '
        ),
    ];

    readonly Random _random = new(Cases.Seed);

    [Theory]
    [InlineData("[]", "not a JSON object")]
    [InlineData("""{"schemaVersion":1}""", "schemaVersion must be 2")]
    [InlineData("""{"schemaVersion":2}""", "config is missing")]
    [InlineData("""{"schemaVersion":2,"manifests":[],"layers":[]}""", "both a manifest and an index")]
    [InlineData("""{"schemaVersion":2,"manifests":[],"manifests":[]}""", "not valid JSON")]
    [InlineData("""{"schemaVersion":2,"manifests":[{"digest":"sha256:../x","size":1}]}""", "manifests[0].digest")]
    [InlineData("""{"schemaVersion":2,"manifests":[],"annotations":{"a":1}}""", "annotations.a must be a string")]
    [InlineData("""{"schemaVersion":2,"mediaType":"text/html"}""", "text/html is not supported")]
    public void A_malformed_manifest_is_rejected_with_its_field(string json, string message) =>
        Assert.Contains(
            message,
            Assert.Throws<ImageException>(() => ManifestOutline.Parse(Encoding.UTF8.GetBytes(json))).Message
        );

    [Fact]
    public void No_manifest_crashes_the_parser()
    {
        Content[] samples =
        [
            new SampleImage("b", $$""" "subject":{{Image.Manifest.Descriptor}},"annotations":{"k":"v"},""").Manifest,
            Content.Index(Image.Manifest),
        ];
        for (var round = 0; round < Cases.Or(3000, 300_000); round++)
        {
            var text = Mutated(Encoding.UTF8.GetString(samples[round % 2].Bytes));
            var failure = Record.Exception(() => ManifestOutline.Parse(Encoding.Latin1.GetBytes(text)));
            Assert.True(failure is null or ImageException, $"ORCH_SEED={Cases.Seed}: {text}: {failure}");
        }
    }

    [Fact]
    public async Task No_archive_crashes_the_import()
    {
        using var temp = new TempDirectory();
        var blobs = new BlobStore(temp["blobs"]);
        var docker = $$"""[{"Config":"config","RepoTags":["web:1"],"Layers":["layer"]}]""";
        for (var round = 0; round < Cases.Or(150, 10_000); round++)
        {
            await using (var file = File.Create(temp["archive"]))
            {
                var tar = new TarFiles(file);
                await tar.AddAsync("layer", Image.Layer.Bytes, default);
                await tar.AddAsync("config", round % 3 == 0 ? Mutated(Image.Config) : Image.Config.Bytes, default);
                foreach (var part in Image.Parts)
                    await tar.AddAsync($"blobs/sha256/{part.Digest.Hex}", part.Bytes, default);
                await (
                    round % 3 == 1
                        ? tar.AddAsync("index.json", Mutated(Content.Index(Image.Manifest)), default)
                        : tar.AddAsync(
                            "manifest.json",
                            round % 3 == 0 ? Content.Of(docker).Bytes : Mutated(Content.Of(docker)),
                            default
                        )
                );
            }

            var failure = await Record.ExceptionAsync(async () =>
            {
                using var source = ImportSource.Open(temp["archive"], new());
                await new ImageImport(source, blobs, new()).RunAsync(ImageName.Parse("web"), default);
            });
            Assert.True(failure is null or ImageException, $"ORCH_SEED={Cases.Seed}, round {round}: {failure}");
        }
    }

    [Fact]
    public async Task No_request_causes_a_server_error_or_a_file_that_is_not_named_by_its_digest()
    {
        await using var servers = await RegistryServers.StartAsync();
        var client = servers.Client();
        await client.PushAsync("web", "1", Image);
        var (upload, blob) = ((await client.StartUploadAsync("web"))["/v2/".Length..], Image.Layer.Digest);
        (string Method, string Path, string Header)[] samples =
        [
            ("GET", $"web/blobs/{blob}", "Range: bytes=0-0"),
            ("GET", "web/tags/list?n=1&last=0", "Authorization: Basic YTpi"),
            ("GET", $"web/referrers/{blob}?artifactType=a/b", "Accept: */*"),
            ("PATCH", upload, "Content-Range: 0-0"),
            ("POST", $"web/blobs/uploads/?digest={blob}", "Accept: */*"),
            ("POST", $"api/blobs/uploads/?mount={blob}&from=web", "Accept: */*"),
            ("PUT", $"web/manifests/{Image.Digest}?tag=2", "Accept: */*"),
            ("DELETE", "web/manifests/2", "Accept: */*"),
        ];
        var anonymous = servers.ClientAs(null);
        for (var round = 0; round < Cases.Or(300, 20_000); round++)
        {
            var (method, path, header) = samples[round % samples.Length];
            if (_random.Next(2) == 0)
                path = Printable(Mutated(path)).TrimStart('/');
            else
                header = $"{header.Split(": ")[0]}: {Printable(Mutated(header.Split(": ")[1]))}";
            var body =
                method == "PUT" ? Image.Manifest
                : method is "POST" or "PATCH" ? Image.Layer
                : null;
            var response = await (
                header.StartsWith("Authorization", StringComparison.Ordinal) && round % 16 < 8 ? anonymous : client
            ).SendAsync(method, path, body, header);
            Assert.True(response.Status < 500, $"ORCH_SEED={Cases.Seed}: {method} {path}, {header}: {response.Text}");
        }

        foreach (
            var file in Directory.GetFiles(
                Path.Combine(servers[0].Directory, "blobs"),
                "*",
                SearchOption.AllDirectories
            )
        )
            Assert.Equal(servers[0].PathOf(Digest.Of(await File.ReadAllBytesAsync(file))), file);
        Assert.All(servers.Index.Blobs(), each => Assert.True(RepositoryNames.IsRepository(each.Repository)));

        static string Printable(string text) => string.Concat(text.Where(each => each is > ' ' and <= '~' or ' '));
    }

    byte[] Mutated(Content content) => Encoding.Latin1.GetBytes(Mutated(Encoding.UTF8.GetString(content.Bytes)));

    string Mutated(string text)
    {
        for (var edits = _random.Next(1, 3); edits > 0; edits--)
        {
            var at = _random.Next(text.Length + 1);
            var length = _random.Next(Math.Min(12, text.Length - at) + 1);
            // Half of the edits replace a whole string, which keeps JSON well-formed.
            if (
                _random.Next(2) == 0
                && text.IndexOf('"', at) is >= 0 and var open
                && text.IndexOf('"', open + 1) is > 0 and var close
            )
                (at, length) = (open, close - open + 1);
            var inserted =
                _random.Next(4) == 0 ? $"{(char)_random.Next(256)}" : Fragments[_random.Next(Fragments.Length)];
            text = text.Remove(at, length).Insert(at, inserted);
        }

        return text;
    }
}
