using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>A build context of 500 MB. Its files are this machine's own, so they compress as those of real images do.</summary>
static class SampleContext
{
    public const string Layered = "Dockerfile";
    public const string OneLayer = "Dockerfile.one-layer";
    public const string Page = "index.html";

    /// <summary>With the web server below them and the page above, twelve layers.</summary>
    const int Parts = 10;
    const long PartBytes = 50_000_000;
    const long LargestFile = 10_000_000;

    const string Command = """CMD ["/bin/busybox", "httpd", "-f", "-p", "8080", "-h", "/www"]""";

    public static async Task WriteAsync(string directory)
    {
        var found = await Shell.RunAsync("find", "/usr", "-xdev", "-type", "f", "-size", $"-{LargestFile}c");
        long total = 0;
        // Shuffled, so that each layer has both programs and small text files.
        string[] files = [.. found.Lines.Order(StringComparer.Ordinal)];
        new Random(1).Shuffle(files);
        foreach (var file in files.TakeWhile(_ => total < Parts * PartBytes))
        {
            var copy = Path.Join(directory, "parts", $"{total / PartBytes}", file);
            Directory.CreateDirectory(Path.GetDirectoryName(copy) ?? directory);
            File.Copy(file, copy);
            total += new FileInfo(copy).Length;
        }

        if (total < Parts * PartBytes)
            throw new IOException($"/usr has only {total} bytes of files");
        File.Copy("/bin/busybox", Path.Combine(directory, "busybox"));
        await File.WriteAllTextAsync(Path.Combine(directory, Page), "first");
        await WriteDockerfileAsync(Layered, Enumerable.Range(0, Parts).Select(i => $"COPY parts/{i} /parts/{i}"));
        await WriteDockerfileAsync(OneLayer, ["COPY parts /parts"]);

        Task WriteDockerfileAsync(string name, IEnumerable<string> copies) =>
            File.WriteAllLinesAsync(
                Path.Combine(directory, name),
                ["FROM scratch", "COPY busybox /bin/", .. copies, $"COPY {Page} /www/", Command]
            );
    }
}
