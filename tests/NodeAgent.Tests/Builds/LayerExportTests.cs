using Orchestrator.NodeAgent.Builds;
using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;

namespace Orchestrator.NodeAgent.Tests.Builds;

public sealed class LayerExportTests : IDisposable
{
    static readonly ImageLimits Limits = new()
    {
        RatioFreeBytes = 1 << 20,
        Ratio = 20,
        UnpackedBytes = 64 << 20,
    };

    readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("head -c 2M /dev/urandom >a; seq 999999 >b; cp a c", 4, 7)]
    [InlineData("truncate -s 20M zeros", 1, 3)]
    [InlineData("n=$(printf 'n%.0s' $(seq 200)); touch -d @-5 $n; ln $n z; ln -s $n \u00fc; chown 3000000 $n", 0, 1)]
    public async Task A_layer_reads_back_in_GNU_tar_and_on_a_node(string script, int leastMebibytes, int mostMebibytes)
    {
        var blob = await ExportAsync(script);
        Assert.Equal(Digest.Of(await File.ReadAllBytesAsync(_directory["blob"])), blob.Digest);
        Assert.InRange(blob.SizeBytes, leastMebibytes << 20, mostMebibytes << 20);
        await Given.RunAsync(
            "tar",
            "--compare",
            "--gzip",
            "--numeric-owner",
            "-f",
            _directory["blob"],
            "-C",
            _directory["fs"]
        );
        using var unpacked = UnpackStream.Open(File.OpenRead(_directory["blob"]), Limits);
        Assert.Equal(blob.DiffId, unpacked.Finish());
    }

    [Theory]
    [InlineData("truncate -s 1T sparse", "the layer is larger than")]
    [InlineData("touch .wh.a", "marks a deleted file")]
    [InlineData("touch $(printf '\\377')", "not valid UTF-8")]
    public async Task What_no_image_can_hold_is_rejected(string script, string message) =>
        Assert.Contains(
            message,
            (await Assert.ThrowsAsync<BuildException>(() => ExportAsync(script))).Message,
            StringComparison.Ordinal
        );

    async Task<LayerBlob> ExportAsync(string script)
    {
        await Given.RunAsync(
            "sh",
            "-ec",
            $"mkdir $0; cd $0; {script}; find . ! -newermt @0 -o -exec touch -hd @1000 {{}} +",
            _directory["fs"]
        );
        using LayerOutput output = new(_directory["blob"], Limits);
        new LayerTar(output, Limits, CancellationToken.None).WriteAll(new DiskTree(_directory["fs"]));
        return output.Finish();
    }
}
