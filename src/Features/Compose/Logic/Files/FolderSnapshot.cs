using Orchestrator.Manifests.Files;

namespace Orchestrator.Compose.Files;

/// <summary>
/// All that a conversion asked of a project's folder, so that it can be repeated without the folder. It reads no file of
/// the machine that it is on. Its JSON is a stored format.
/// </summary>
public sealed record FolderSnapshot : IFileReader
{
    /// <summary>Only the paths that lead through a link.</summary>
    public Dictionary<string, string> RealPaths { get; set; } = [];

    public Dictionary<string, FileEntry> Entries { get; set; } = [];

    public Dictionary<string, List<string>> Directories { get; set; } = [];

    public Dictionary<string, byte[]> Contents { get; set; } = [];

    public string RealPath(string path) => RealPaths.GetValueOrDefault(path, path);

    public FileEntry? Stat(string path) => Entries.GetValueOrDefault(path);

    public IEnumerable<string> List(string directory) =>
        Directories.GetValueOrDefault(directory) ?? throw Unknown(directory);

    public byte[]? Read(string path, int maxBytes) =>
        (Contents.GetValueOrDefault(path) ?? throw Unknown(path)) is var content && content.Length <= maxBytes
            ? content
            : null;

    /// <summary>A reader that adds to this snapshot what it is asked.</summary>
    public IFileReader Record(IFileReader folder) => new Recorder(this, folder);

    static IOException Unknown(string path) =>
        new($"{path} is no part of the release; run `orch deploy` in the application's folder");

    sealed class Recorder(FolderSnapshot snapshot, IFileReader folder) : IFileReader
    {
        public string RealPath(string path) =>
            folder.RealPath(path) is var real && real != path ? snapshot.RealPaths[path] = real : path;

        public FileEntry? Stat(string path) => folder.Stat(path) is { } entry ? snapshot.Entries[path] = entry : null;

        public IEnumerable<string> List(string directory) =>
            snapshot.Directories[directory] = [.. folder.List(directory)];

        public byte[]? Read(string path, int maxBytes) =>
            folder.Read(path, maxBytes) is { } content ? snapshot.Contents[path] = content : null;
    }
}
