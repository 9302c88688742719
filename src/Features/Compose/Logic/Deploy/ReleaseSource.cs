using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Files;
using Orchestrator.Compose.Loading;

namespace Orchestrator.Compose.Deploy;

/// <summary>What a release was converted from, so that it can be converted again without its folder. A stored format.</summary>
public sealed record ReleaseSource(string WorkingDirectory, FolderSnapshot Folder)
{
    /// <summary>The shell's variables that choose files and profiles. Those that fill in the file are stored with the others.</summary>
    static readonly string[] ShellSettings =
    [
        "HOME",
        "USERPROFILE",
        "COMPOSE_FILE",
        "COMPOSE_PATH_SEPARATOR",
        "COMPOSE_PROFILES",
    ];

    public IReadOnlyList<string> Files { get; set; } = [];

    /// <summary>The Compose file, if it was piped in or stands for a Dockerfile.</summary>
    public string? Text { get; set; }

    public string TextName { get; set; } = "-";

    public string? ProjectDirectory { get; set; }

    public IReadOnlyList<string> Profiles { get; set; } = [];

    public IReadOnlyList<string> AllowedPaths { get; set; } = [];

    public Dictionary<string, string> Shell { get; set; } = [];

    /// <summary>Null unless the folder is on a node, and holds data.</summary>
    public ProjectHome? Home { get; set; }

    public static ReleaseSource Of(ProjectOptions options, FolderSnapshot folder) =>
        new(options.WorkingDirectory, folder)
        {
            Files = options.Files,
            Text = options.StandardInput,
            TextName = options.StandardInputName,
            ProjectDirectory = options.ProjectDirectory,
            Profiles = options.Profiles,
            AllowedPaths = options.AllowedPaths,
            Shell = options.Environment.Where(each => ShellSettings.Contains(each.Key)).ToDictionary(),
        };

    /// <param name="oneOff">Selects only this copy of a service.</param>
    public Project Load(string project, VariableImport variables, OneOff? oneOff = null) =>
        ProjectLoader.Load(
            new(WorkingDirectory, Shell)
            {
                Name = project,
                Files = Files,
                StandardInput = Text,
                StandardInputName = TextName,
                ProjectDirectory = ProjectDirectory,
                Profiles = Profiles,
                AllowedPaths = AllowedPaths,
                Import = variables,
                SkipsOverride = true,
                OneOff = oneOff,
                Services = oneOff is null ? [] : [oneOff.Name],
                WithoutDependencies = oneOff is not null,
            },
            Folder
        );

    /// <summary>Whether the same was read, wherever the folder was.</summary>
    public bool HasContentOf(ReleaseSource other) =>
        Text == other.Text
        && Folder.Contents.Count == other.Folder.Contents.Count
        && Folder
            .Contents.Values.Zip(other.Folder.Contents.Values)
            .All(pair => pair.First.AsSpan().SequenceEqual(pair.Second));
}

/// <summary>The image that a service of a release runs.</summary>
/// <param name="Name">As the conversion names it, before it is built or looked up.</param>
/// <param name="Reference">As its pods name it.</param>
/// <param name="Digest">Empty if the user could not look it up.</param>
public sealed record ReleaseImage(string Name, string Reference, string Digest, ImageSettings Settings);
