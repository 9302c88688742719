using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Cli.Commands;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Loading;
using Orchestrator.Testing;

namespace Orchestrator.Compose.Tests;

/// <summary>
/// A project in a temporary directory named shop, from one text: each line <c>-- PATH --</c> starts a file, and what
/// stands before the first is compose.yaml.
/// </summary>
sealed partial class TestProject : IDisposable
{
    readonly DirectoryInfo _parent = System.IO.Directory.CreateTempSubdirectory("compose-test-");

    public TestProject(string archive)
    {
        Directory = new LocalFiles().RealPath(_parent.CreateSubdirectory("shop").FullName);
        string[] parts = ["compose.yaml", .. Header().Split(archive)];
        foreach (var file in parts.Chunk(2).Where(file => file[1].Length > 0))
            Write(file[0], file[1]);
    }

    public static string Folder { get; } = RepoRoot.Below("tests", "Compose.Tests", "Projects");

    /// <summary>The projects of <see cref="Folder"/>.</summary>
    public static IEnumerable<string> Names =>
        System
            .IO.Directory.GetFiles(Folder, "*.txt")
            .Select(file => Path.GetFileNameWithoutExtension(file))
            .Order(StringComparer.Ordinal);

    public static IReadOnlyDictionary<string, string> Shell { get; } =
        new Dictionary<string, string>
        {
            ["HOME"] = "/nonexistent",
            ["FROM_SHELL"] = "shell",
            ["EMPTY"] = "",
        };

    public string Directory { get; }

    public ProjectOptions Options => new(Directory, Shell);

    public static string TextOf(string name) => File.ReadAllText(Path.Combine(Folder, $"{name}.txt"));

    /// <returns>Its absolute path.</returns>
    public string Write(string path, string text)
    {
        path = Path.GetFullPath(path, Directory);
        System.IO.Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        File.SetUnixFileMode(
            path,
            (UnixFileMode)(path.EndsWith(".sh", StringComparison.Ordinal) ? 0b111_101_101 : 0b110_100_100)
        );
        return path;
    }

    public Project Load(ProjectOptions? options = null) => ProjectLoader.Load(options ?? Options, new LocalFiles());

    public Result Convert(ProjectOptions? options = null, ClusterFacts? cluster = null) =>
        Converted(options ?? Options, cluster);

    public static Result Converted(ProjectOptions options, ClusterFacts? cluster = null)
    {
        var project = ProjectLoader.Load(options, new LocalFiles());
        return new(project, ProjectConverter.Convert(project, new("shop") { Cluster = cluster }));
    }

    public void Dispose() => _parent.Delete(recursive: true);

    [GeneratedRegex(@"^-- (.+) --\n", RegexOptions.Multiline)]
    private static partial Regex Header();

    public sealed record Result(Project Project, ConvertedProject Converted)
    {
        public IReadOnlyList<string> Errors => [.. Project.Diagnostics.Errors.Select(each => $"{each}")];

        public IReadOnlyList<string> Warnings => [.. Project.Diagnostics.Warnings.Select(each => $"{each}")];

        public JsonObject Manifest(string kind, string name)
        {
            Assert.Empty(Errors);
            return Converted.Objects.Single(each => each.Resource.Kind == kind && each.Resource.Name == name).Written;
        }
    }
}
