using System.Security.Cryptography;
using Orchestrator.Oci;
using static System.Net.HttpStatusCode;

namespace Orchestrator.ControlPlane.Tests.Registry;

/// <summary>The workflows of the OCI distribution specification 1.1.</summary>
public sealed class DistributionTests : IAsyncLifetime
{
    static readonly Content Digits = Content.Of("0123456789");

    RegistryServers _servers = null!; // set before each test
    OciClient _client = null!;

    public async Task InitializeAsync()
    {
        _servers = await RegistryServers.StartAsync();
        _client = _servers.Client();
    }

    public async Task DisposeAsync() => await _servers.DisposeAsync();

    [Fact]
    public async Task A_pushed_image_is_pulled_by_tag_and_by_digest_from_its_repository_only()
    {
        var image = await _client.PushAsync("shop/blobs/tags", "v1", new("a"));
        foreach (var reference in (string[])["v1", $"{image.Digest}"])
        {
            var head = (await _client.SendAsync("HEAD", $"shop/blobs/tags/manifests/{reference}")).Is(OK).Headers;
            Assert.Equal(
                ($"{image.Digest}", MediaTypes.OciManifest, $"{image.Manifest.Bytes.Length}"),
                (head["Docker-Content-Digest"], head["Content-Type"], head["Content-Length"])
            );
        }

        Assert.True(await _client.HasAsync("shop/blobs/tags", image));
        (await _client.GetAsync("shop/blobs/tags/manifests/v1", $"If-None-Match: \"{image.Digest}\"")).Is(NotModified);
        Assert.Equal((404, "BLOB_UNKNOWN"), (await _client.GetAsync($"shop/blobs/{image.Layer.Digest}")).Error);
        Assert.Equal((404, "MANIFEST_UNKNOWN"), (await _client.GetAsync("shop/manifests/.not-a-tag")).Error);
        Assert.Equal((400, "DIGEST_INVALID"), (await _client.GetAsync("shop/manifests/sha256:short")).Error);
        Assert.Equal((400, "NAME_INVALID"), (await _client.GetAsync("Shop/manifests/v1")).Error);
    }

    [Fact]
    public async Task Ranges_of_a_blob_follow_HTTP()
    {
        await _client.PutBlobAsync("web", Digits);
        (string Range, int Status, string? ContentRange, string? Body)[] cases =
        [
            ("bytes=2-4", 206, "bytes 2-4/10", "234"),
            ("bytes=7-", 206, "bytes 7-9/10", "789"),
            ("bytes=-2", 206, "bytes 8-9/10", "89"),
            ("bytes=8-99", 206, "bytes 8-9/10", "89"),
            ("bytes=0-1,3-4", 200, null, "0123456789"),
            ("bytes=10-", 416, "bytes */10", null),
            ("bytes=5-0", 416, "bytes */10", null),
        ];
        foreach (var expected in cases)
        {
            var response = await _client.GetAsync($"web/blobs/{Digits.Digest}", $"Range: {expected.Range}");
            Assert.Equal(
                expected,
                (
                    expected.Range,
                    response.Status,
                    response.Headers.GetValueOrDefault("Content-Range"),
                    response.Status == 416 ? null : response.Text
                )
            );
        }
    }

    [Fact]
    public async Task Chunks_are_taken_in_order_and_an_upload_says_where_to_resume()
    {
        var upload = await _client.StartUploadAsync("web");
        Task<OciResponse> PatchAsync(string text, string range) =>
            _client.SendAsync("PATCH", upload, Content.Of(text), $"Content-Range: {range}");

        (await PatchAsync("456", "4-6")).Is(RequestedRangeNotSatisfiable);
        Assert.Equal("0-3", (await PatchAsync("0123", "0-3")).Is(Accepted).Headers["Range"]);
        (await PatchAsync("0123", "0-3")).Is(RequestedRangeNotSatisfiable);
        (await PatchAsync("45", "4-6")).Is(RequestedRangeNotSatisfiable);
        Assert.Equal("0-3", (await _client.GetAsync(upload)).Is(NoContent).Headers["Range"]);
        Assert.Equal(
            (404, "BLOB_UPLOAD_UNKNOWN"),
            (await _client.GetAsync(upload.Replace("/web/", "/other/", StringComparison.Ordinal))).Error
        );
        (await _client.SendAsync("PATCH", upload, Content.Of("456"))).Is(Accepted);
        var created = (
            await _client.SendAsync("PUT", $"{upload}?digest={Digits.Digest}", Content.Of("789"), "Content-Range: 7-9")
        ).Is(Created);
        Assert.Equal(Digits.Bytes, (await _client.GetAsync(created.Headers["Location"])).Body);
        (await _client.GetAsync(upload)).Is(NotFound);
    }

    [Fact]
    public async Task A_wrong_digest_a_cancelled_upload_and_an_abandoned_one_leave_nothing()
    {
        var wrong = Digest.Of("other"u8);
        var upload = await _client.StartUploadAsync("web");
        Assert.Equal(
            (400, "DIGEST_INVALID"),
            (await _client.SendAsync("PUT", $"{upload}?digest={wrong}", Digits)).Error
        );
        Assert.Equal(
            (400, "DIGEST_INVALID"),
            (await _client.SendAsync("POST", $"web/blobs/uploads/?digest={wrong}", Digits)).Error
        );
        Assert.Equal(
            (400, "DIGEST_INVALID"),
            (await _client.SendAsync("PUT", $"web/manifests/{wrong}", Content.Index())).Error
        );
        var (cancelled, abandoned) = (await _client.StartUploadAsync("web"), await _client.StartUploadAsync("web"));
        await _client.SendAsync("PATCH", cancelled, Digits);
        await _client.SendAsync("PATCH", abandoned, Digits);
        (await _client.SendAsync("DELETE", cancelled)).Is(NoContent);
        (await _client.GetAsync(cancelled)).Is(NotFound);
        _servers.Clock.Advance(TimeSpan.FromMinutes(21));
        (await _client.GetAsync(abandoned)).Is(NotFound);
        Assert.Empty(_servers.Index.Files());
        Assert.Empty(Directory.GetFiles(_servers[0].Directory, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task An_empty_blob_and_a_SHA_512_are_stored()
    {
        (await _client.PutBlobAsync("web", Content.Of(""))).Is(Created);
        Assert.Empty((await _client.GetAsync($"web/blobs/{Digest.Of([])}")).Is(OK).Body);
        var digest = $"sha512:{Convert.ToHexStringLower(SHA512.HashData(Digits.Bytes))}";
        (await _client.SendAsync("POST", $"web/blobs/uploads/?digest={digest}", Content.Of("other"))).Is(BadRequest);
        (await _client.SendAsync("POST", $"web/blobs/uploads/?digest={digest}", Digits)).Is(Created);
        Assert.Equal(Digits.Bytes, (await _client.GetAsync($"web/blobs/{digest}")).Body);
    }

    [Fact]
    public async Task A_mount_links_a_known_blob_and_otherwise_starts_an_upload()
    {
        await _client.PutBlobAsync("base", Digits);
        (await _client.SendAsync("POST", $"a/blobs/uploads/?mount={Digits.Digest}&from=base")).Is(Created);
        (await _client.SendAsync("POST", $"b/blobs/uploads/?mount={Digits.Digest}")).Is(Created);
        (await _client.SendAsync("POST", $"c/blobs/uploads/?mount={Digits.Digest}&from=other")).Is(Accepted);
        (await _client.SendAsync("DELETE", $"base/blobs/{Digits.Digest}")).Is(Accepted);
        Assert.Equal(Digits.Bytes, (await _client.GetAsync($"a/blobs/{Digits.Digest}")).Body);
        Assert.Equal(Digits.Bytes.Length, _servers.Index.UsedBytes());
    }

    [Fact]
    public async Task A_manifest_is_rejected_unless_its_repository_has_all_its_parts()
    {
        var image = await _client.PushAsync("other", "1", new("a"));
        await _client.PutBlobAsync("web", image.Config);
        Assert.Equal(
            (400, "MANIFEST_BLOB_UNKNOWN"),
            (await _client.SendAsync("PUT", "web/manifests/1", image.Manifest)).Error
        );
        Assert.Equal(
            (400, "MANIFEST_BLOB_UNKNOWN"),
            (await _client.SendAsync("PUT", "web/manifests/1", Content.Index(image.Manifest))).Error
        );
        var text = System.Text.Encoding.UTF8.GetString(image.Manifest.Bytes);
        var wrongSize = Content.Of(text.Replace("\"size\":1}", "\"size\":2}", StringComparison.Ordinal));
        Assert.Equal((400, "MANIFEST_INVALID"), (await _client.SendAsync("PUT", "other/manifests/2", wrongSize)).Error);
        Assert.Equal(
            (400, "MANIFEST_INVALID"),
            (await _client.SendAsync("PUT", "other/manifests/-2", image.Manifest)).Error
        );
        var huge = new Content(new byte[ManifestOutline.MaxBytes + 1]);
        Assert.Equal((413, "SIZE_INVALID"), (await _client.SendAsync("PUT", "other/manifests/2", huge)).Error);
        Assert.Equal(["other"], _servers.Index.Manifests().Select(each => each.Repository).Distinct());
    }

    [Fact]
    public async Task Tags_and_repositories_are_listed_in_order_and_in_pages()
    {
        var image = await _client.PushAsync("web", "b", new("a"));
        (await _client.SendAsync("PUT", $"web/manifests/{image.Digest}?tag=c&tag=a", image.Manifest)).Is(Created);
        await _client.PushAsync("web/api", "z", image);
        await _client.PushAsync("web-2", "z", image);
        var first = await _client.GetAsync("web/tags/list?n=2");
        Assert.Equal("""{"name":"web","tags":["a","b"]}""", first.Text);
        Assert.Equal("</v2/web/tags/list?n=2&last=b>; rel=\"next\"", first.Headers["Link"]);
        var last = await _client.GetAsync("web/tags/list?n=2&last=b");
        Assert.Equal(("""{"name":"web","tags":["c"]}""", false), (last.Text, last.Headers.ContainsKey("Link")));
        Assert.Equal("""{"name":"web","tags":[]}""", (await _client.GetAsync("web/tags/list?n=0")).Text);
        Assert.Equal("""{"repositories":["web-2","web/api"]}""", (await _client.GetAsync("_catalog?last=web")).Text);
        Assert.Equal((404, "NAME_UNKNOWN"), (await _client.GetAsync("none/tags/list")).Error);
        (await _client.GetAsync("_catalog?n=-1")).Is(BadRequest);
    }

    [Fact]
    public async Task Referrers_are_listed_with_their_annotations_and_filtered_by_type_even_before_their_subject_exists()
    {
        var subject = new SampleImage("subject").Manifest;
        var note = new SampleImage(
            "note",
            $$""" "subject":{{subject.Descriptor}},"artifactType":"a/b+json","annotations":{"k":"v"},"""
        );
        await _client.PushAsync("web", null, note);
        await _client.PushAsync("web", null, new("typed by its config", $""" "subject":{subject.Descriptor},"""));
        var again = await _client.SendAsync("PUT", $"web/manifests/{note.Digest}", note.Manifest);
        Assert.Equal($"{subject.Digest}", again.Headers["OCI-Subject"]);

        var all = await _client.GetAsync($"web/referrers/{subject.Digest}");
        Assert.Equal(MediaTypes.OciIndex, all.Headers["Content-Type"]);
        Assert.Equal(
            ["a/b+json", note.Config.MediaType],
            all.Json["manifests"]!.AsArray().Select(each => $"{each!["artifactType"]}").Order()
        );
        var some = await _client.GetAsync($"web/referrers/{subject.Digest}?artifactType=a/b%2Bjson");
        var only = Assert.Single(some.Json["manifests"]!.AsArray())!;
        Assert.Equal(
            ("artifactType", $"{note.Digest}", "v"),
            (some.Headers["OCI-Filters-Applied"], $"{only["digest"]}", $"{only["annotations"]!["k"]}")
        );
        Assert.Empty((await _client.GetAsync($"web/referrers/{note.Digest}")).Is(OK).Json["manifests"]!.AsArray());
    }

    [Fact]
    public async Task Deleting_goes_from_the_top_down_so_that_no_image_loses_a_part()
    {
        var image = await _client.PushAsync("web", "1", new("a"));
        var index = Content.Index(image.Manifest);
        (await _client.SendAsync("PUT", "web/manifests/all", index)).Is(Created);
        string[] paths =
        [
            $"web/manifests/{index.Digest}",
            $"web/manifests/{image.Digest}",
            $"web/blobs/{image.Layer.Digest}",
        ];
        (await _client.SendAsync("DELETE", "web/manifests/all")).Is(Accepted);
        (await _client.GetAsync("web/manifests/all")).Is(NotFound);
        foreach (var (position, path) in paths.Index())
        {
            foreach (var part in paths.Skip(position + 1))
                (await _client.SendAsync("DELETE", part)).Is(MethodNotAllowed);
            (await _client.SendAsync("DELETE", path)).Is(Accepted);
            (await _client.GetAsync(path)).Is(NotFound);
            (await _client.SendAsync("DELETE", path)).Is(NotFound);
        }

        Assert.Empty(_servers.Index.Tags());
    }
}
