using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;

namespace Orchestrator.ControlPlane.Tests.Store;

public sealed class DurableFileTests
{
    [Theory]
    [InlineData("credential")]
    [InlineData("context")]
    [InlineData("key")]
    [InlineData("stream")]
    public async Task A_written_file_survives_a_power_cut(string kind)
    {
        using var temp = new TempDirectory();
        var disk = await LossyDisk.MakeAsync(temp["disk"], "32M");
        try
        {
            var path = Path.Combine(DurableFile.CreatePrivateDirectory($"{temp["disk"]}/data/pki"), "file");
            Write(kind, path);
            var written = await File.ReadAllTextAsync(path);

            await disk.KeepAsync();
            await disk.ComeBackAsync();

            Assert.NotEmpty(written);
            Assert.Equal(written, await File.ReadAllTextAsync(path));
        }
        finally
        {
            await disk.RemoveAsync();
        }
    }

    [Fact]
    public void A_failed_write_keeps_the_file_and_leaves_no_other()
    {
        using var temp = new TempDirectory();
        DurableFile.Replace(temp["file"], "first"u8);

        Assert.Throws<IOException>(() => DurableFile.ReplaceConcurrently(temp["file"], "second"u8, overwrite: false));

        Assert.Equal("first", File.ReadAllText(Assert.Single(Directory.GetFiles(temp.Path))));
    }

    static void Write(string kind, string path)
    {
        switch (kind)
        {
            case "credential":
                new CredentialFiles(Path.GetFullPath("..", path)).WriteSecret(Path.GetFileName(path), "secret");
                break;
            case "context":
                new Contexts().Write(path);
                break;
            case "key":
                new KeyFile(path).GetOrCreate();
                break;
            default:
                File.WriteAllText($"{path}.partial", "content");
                DurableFile.Commit($"{path}.partial", path);
                break;
        }
    }
}
