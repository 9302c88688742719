using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using Orchestrator.Testing;

namespace Orchestrator.Compatibility;

/// <summary>A folder of Releases/: what the programs of a release wrote. Its keys are throwaway test keys.</summary>
public sealed record Release(string Name)
{
    static readonly string Root = RepoRoot.Below("tests", "Compatibility", "Releases");

    public static TheoryData<string> Names => [.. File.ReadLines(Path.Combine(Root, "order.txt"))];

    /// <summary>All but 0.1, which had no Kubernetes API, users, encryption or registry.</summary>
    public static TheoryData<string> NamesAfterFirst => [.. File.ReadLines(Path.Combine(Root, "order.txt")).Skip(1)];

    /// <summary>From 0.3 on, a release has features.tar.gz.</summary>
    public static TheoryData<string> NamesWithFeatures => [.. File.ReadLines(Path.Combine(Root, "order.txt")).Skip(2)];

    /// <summary>From 0.4 on, it has applications.tar.gz and replicas.tar.gz.</summary>
    public static TheoryData<string> NamesWithApplications =>
        [.. File.ReadLines(Path.Combine(Root, "order.txt")).Skip(3)];

    /// <summary>The time at which tests run controllers and agent, so that the fixtures do not age.</summary>
    public DateTimeOffset RecordedAt => DateTimeOffset.Parse(Lines("recorded-at.txt")[0], CultureInfo.InvariantCulture);

    public string PathOf(string file) => Path.Combine(Root, Name, file);

    public string Text(string file) => File.ReadAllText(PathOf(file));

    public string[] Lines(string file)
    {
        var lines = Text(file).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.True(lines.Length > 0, $"{file} of release {Name} is empty");
        return lines;
    }

    /// <summary>Extracts a private copy of an archive.</summary>
    internal ReleaseFiles Extract(string archiveName = "files.tar.gz")
    {
        var directory = Directory.CreateTempSubdirectory("orch-release-").FullName;
        using var file = File.OpenRead(PathOf(archiveName));
        using var archive = new GZipStream(file, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, directory, overwriteFiles: false);
        return new ReleaseFiles(directory);
    }

    /// <summary>Fails with all problems, one per line and not truncated.</summary>
    public void AssertNoProblems(string summary, IEnumerable<string> problems)
    {
        var lines = problems.Select(problem => $"\n  {problem}").ToList();
        if (lines.Count > 0)
            Assert.Fail($"Incompatible with release {Name}: {summary}{string.Concat(lines)}");
    }
}
