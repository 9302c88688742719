using Orchestrator.Registry;

namespace Orchestrator.Compatibility;

public sealed class RegistryTests
{
    [Theory]
    [MemberData(nameof(Release.NamesAfterFirst), MemberType = typeof(Release))]
    public async Task The_image_is_whole_in_the_registry_and_after_a_restore(string name)
    {
        using var files = new Release(name).Extract();
        Directory.CreateDirectory(files["restored"]);
        await RegistryRestore.RunAsync(
            files["backup-with-images"],
            files.Store("restored/store"),
            new(files["restored/registry"]),
            new([]),
            default
        );

        foreach (var directory in (string[])["data", "restored"])
        {
            var index = new RegistryIndex((await files.OpenStoreAsync($"{directory}/store")).State);
            var blobs = new BlobFiles(new(files[$"{directory}/registry"]));
            var content = index.ContentOf(Assert.IsType<ManifestEntry>(index.Resolve("note", "1"))).ToList();
            Assert.Equal(3, content.Count); // manifest, config and one layer
            foreach (var entry in content)
            {
                await using var file = Assert.IsType<FileStream>(blobs.Open(entry.Digest, entry.Size));
                Assert.True(await blobs.VerifyAsync(entry.Digest, file, default));
            }

            File.Delete(files["backup-of-store"]);
        }
    }
}
