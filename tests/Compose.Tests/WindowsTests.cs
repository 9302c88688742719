using Orchestrator.Cli.Commands;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Loading;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Compose.Tests;

public sealed class WindowsTests
{
    [Fact]
    public void Paths_of_Linux_are_what_the_framework_makes_of_them()
    {
        string[] parts = ["", ".", "..", "a", "A", "C:", @"b\c"];
        foreach (
            var path in from one in parts
            from two in parts
            from three in parts
            from end in parts
            select $"{one}/{two}/{three}/{end}"
        )
        {
            foreach (var directory in (string[])["/", "/a/b"])
            {
                Assert.Equal(Path.GetFullPath(path, directory), SlashPath.GetFullPath(path, directory));
                Assert.Equal(Path.Join(directory, path), SlashPath.Join(directory, path));
                var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, directory));
                Assert.Equal(Path.GetRelativePath(directory, full), SlashPath.GetRelativePath(directory, full));
                Assert.Equal(Path.GetDirectoryName(full), SlashPath.GetDirectoryName(full));
            }
        }
    }

    [Theory]
    [InlineData(@"..\..\..\x", "C:/shop", "C:/x")]
    [InlineData(@"d:\data", "C:/shop", "D:/data")]
    [InlineData("//var/run/docker.sock", "C:/shop", "/var/run/docker.sock")]
    [InlineData(@"\\wsl$\Debian\shop", "C:/shop", "//wsl$/Debian/shop")]
    [InlineData("../../x", "//wsl$/Debian/shop", "//wsl$/Debian/x")]
    public void Paths_of_Windows_keep_their_root(string path, string directory, string full) =>
        Assert.Equal(full, SlashPath.GetFullPath(path, directory));

    [Fact]
    public void A_project_has_the_same_manifests_on_Windows()
    {
        const string Service = "services:\n  web:\n    build: .\n    volumes: ['/etc/localtime:/etc/localtime:ro', ";
        using TestProject project = new(
            $"{Service}'./a/conf:/conf:ro', './a/data:/data']\n-- Dockerfile --\nFROM a\n-- a/conf/b/c --\nc\n"
        );
        ClusterFacts cluster = new([], [], false);
        var onLinux = project.Convert(cluster: cluster).Converted;

        project.Write("compose.yaml", Service + @"'.\a\conf:/conf:ro', 'c:\shop\a\data:/data']");
        var loaded = ProjectLoader.Load(
            new("C:/shop", TestProject.Shell),
            new Drive(Path.GetDirectoryName(project.Directory)!)
        );
        var onWindows = ProjectConverter.Convert(loaded, new("shop") { Cluster = cluster });

        Assert.Empty(loaded.Diagnostics.Errors);
        Assert.Equal("C:/shop", onWindows.Services[0].Build?.Context);
        Assert.Equal(
            onLinux.Objects.Select(each => $"{each.Written}"),
            onWindows.Objects.Select(each => $"{each.Written}")
        );
    }

    sealed class Drive(string root) : IFileReader
    {
        readonly LocalFiles _files = new();

        public string RealPath(string path) => path.StartsWith('/') ? $"C:{path}" : path;

        public FileEntry? Stat(string path) => _files.Stat(root + path[2..]);

        public IEnumerable<string> List(string directory) => _files.List(root + directory[2..]);

        public byte[]? Read(string path, int maxBytes) => _files.Read(root + path[2..], maxBytes);
    }
}
