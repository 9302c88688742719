using System.CommandLine;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Commands.Applications.Images;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Deploy;
using Orchestrator.Compose.Files;
using Orchestrator.Compose.Loading;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>Loads the project of a folder: its Compose files, those of the last deploy, or its Dockerfile and Procfile.</summary>
/// <param name="last">The release that is replaced; null if there is none.</param>
sealed class DeploySource(ComposeOptions options, ParseResult parsed, Release? last)
{
    const string Dockerfile = "Dockerfile",
        Procfile = "Procfile";

    /// <summary>Local values replace the cluster's.</summary>
    public bool ImportsVariables { get; init; }

    /// <summary>A Compose file further up may be another application's, so a Dockerfile here goes first.</summary>
    static bool IsDockerfileOnly =>
        File.Exists(Dockerfile)
        && !ProjectLoader.UsualFiles.Any(File.Exists)
        && Environment.GetEnvironmentVariable("COMPOSE_FILE") is null or "";

    /// <summary>Enough to know the project's name, and so where its settings are.</summary>
    public static Project Load(ComposeOptions options, ParseResult parsed) =>
        options.LoadFiles(parsed, WithDockerfile) is var found && found.HasFile
            ? found
            : options.LoadFiles(parsed, given => NamedByFolder(given));

    public static ProjectOptions WithDockerfile(ProjectOptions given) =>
        DockerfileOf(given) is null ? given : NamedByFolder(given);

    /// <summary>Where the project comes from, which tells one application from another of the same name.</summary>
    public static ReleaseSummary WithOrigin(ReleaseSummary summary, DeploySettings settings)
    {
        GitFolder git = new(Environment.CurrentDirectory);
        var folder = settings.Files is [var first, ..] ? SlashPath.GetDirectoryName(first) ?? "" : "";
        var changes = Task.Run(() => git.Ask("--no-optional-locks", "status", "--porcelain", "--", "."));
        var roots = Task.Run(() => git.Ask("rev-list", "--max-parents=0", "--first-parent", "HEAD"));
        return
            git.Ask("rev-parse", "--is-shallow-repository", "HEAD", "--show-prefix")?.Split('\n')
                is [var isShallow, var commit, var prefix, ..]
            ? summary with
            {
                Commit = commit,
                IsDirty = changes.GetAwaiter().GetResult() is [_, ..],
                Repository = isShallow == "false" ? roots.GetAwaiter().GetResult()?.Trim() : null,
                Folder = (prefix + folder).TrimEnd('/'),
            }
            : summary with
            {
                Folder = folder,
            };
    }

    /// <param name="target">With the remembered settings and those of the flags.</param>
    /// <exception cref="CliException">It is not clear what the folder is meant to deploy.</exception>
    public ReleaseRequest Load(DeployTarget target)
    {
        var (stored, snapshot) = (target.Settings, new FolderSnapshot());
        var given = options.Read(parsed);
        var chosen = given with
        {
            Files = given.Files.Count > 0 ? given.Files : Inside(stored.Files),
            // The cluster has their values, so a file that is elsewhere now is not missed.
            EnvFiles = given.EnvFiles.Count > 0 ? given.EnvFiles : [.. stored.EnvFiles.Where(IsInside)],
            Profiles = given.Profiles.Count > 0 ? given.Profiles : stored.Profiles,
            AllowedPaths = given.AllowedPaths.Count > 0 ? given.AllowedPaths : InRepository(stored.AllowedPaths),
            SkipsOverride = true,
        };
        var settings = stored with
        {
            Files = chosen.Files.Contains("-") ? [] : Relative(chosen.Files),
            EnvFiles = Relative(chosen.EnvFiles),
            Profiles = chosen.Profiles,
            AllowedPaths = Relative(chosen.AllowedPaths),
        };
        var dockerfile = DockerfileOf(chosen);
        VariableImport import = new(last?.Variables ?? new())
        {
            Folder = new LocalFiles(),
            Replaces = ImportsVariables,
            ReplacesMain = given.EnvFiles.Count > 0,
            Suffix = target.Preview is null ? "" : ".preview",
            HasOneFile = dockerfile is not null,
        };
        if (dockerfile is not null)
            chosen = AsText(chosen, ComposeOf(Relative([dockerfile])[0], settings), dockerfile);
        OmittedFiles omitted = new(import.Paths);
        var project = ProjectLoader.Load(chosen with { Import = import }, snapshot.Record(omitted.Reader));
        if (chosen.Files.Count == 0)
            CheckFound(project);
        return new(project, ReleaseSource.Of(chosen, snapshot), target with { Settings = settings }, import)
        {
            Omitted = omitted,
        };

        List<string> Relative(IEnumerable<string> paths) =>
            [
                .. paths.Select(path =>
                    SlashPath.GetRelativePath(
                        given.WorkingDirectory,
                        SlashPath.GetFullPath(path, given.WorkingDirectory)
                    )
                ),
            ];
    }

    /// <returns>Null if the project is in Compose files.</returns>
    static string? DockerfileOf(ProjectOptions given) =>
        given.Files switch
        {
            [] => IsDockerfileOnly ? Dockerfile : null,
            [var only] => DockerfileProject.IsDockerfile(only) ? only : null,
            var all => all.Any(DockerfileProject.IsDockerfile)
                ? throw new CliException("-f takes one Dockerfile, or Compose files")
                : null,
        };

    static ProjectOptions NamedByFolder(ProjectOptions given) => AsText(given, "{}", Dockerfile);

    static ProjectOptions AsText(ProjectOptions given, string compose, string name) =>
        given with
        {
            Files = ["-"],
            StandardInput = compose,
            StandardInputName = name,
        };

    static string ComposeOf(string dockerfile, DeploySettings settings)
    {
        if (!File.Exists(dockerfile))
            throw new CliException($"there is no file {dockerfile}");
        var procfile = Path.Join(Path.GetDirectoryName(dockerfile), Procfile);
        try
        {
            return DockerfileProject.Compose(
                dockerfile,
                File.ReadAllText(dockerfile),
                File.Exists(procfile) ? File.ReadAllText(procfile) : null,
                settings
            );
        }
        catch (FormatException invalid)
        {
            throw new CliException($"{procfile}:{invalid.Message}");
        }
    }

    static bool IsInside(string path) =>
        !Path.IsPathRooted(path) && path is not ['~', ..] && !path.Split('/', '\\').Contains("..");

    /// <summary>Others can write the settings, and must not choose which of this machine's files go to the cluster.</summary>
    static IReadOnlyList<string> Inside(IReadOnlyList<string> files) =>
        files.FirstOrDefault(path => !IsInside(path)) is { } outside
            ? throw new CliException(
                $"the last deploy read {outside}, which is outside this folder; name it with -f again"
            )
            : files;

    /// <inheritdoc cref="Inside"/>
    static List<string> InRepository(IReadOnlyList<string> paths)
    {
        LocalFiles files = new();
        return
            paths.Count > 0
            && new GitFolder(Environment.CurrentDirectory).Ask("rev-parse", "--show-toplevel") is { } top
            ?
            [
                .. paths.Where(path =>
                    $"{files.RealPath(Path.GetFullPath(path))}/".StartsWith(
                        $"{files.RealPath(top.Trim())}/",
                        StringComparison.Ordinal
                    ) && path is not ['~', ..]
                ),
            ]
            : [];
    }

    /// <summary>For files that nobody named, which may be meant for development.</summary>
    void CheckFound(Project project)
    {
        if (!project.HasFile)
            throw new CliException(
                "this folder has neither a Dockerfile nor a Compose file; run this in the application's folder, or name the file with -f"
            );
        if (project.SkippedOverride is { } skipped)
        {
            if (last is { Source: null })
                throw new CliException(
                    $"what runs now may have come from {skipped}, which a deploy reads only with -f; name the Compose files that production uses with -f"
                );
            Console.Error.WriteLine(
                $"note: {skipped} is not read; name it with -f after the main file if production needs it"
            );
        }

        if (last is null && project.Defined is not null && !project.BuildsImages && File.Exists(Dockerfile))
            throw new CliException(
                "the Compose file does not build the Dockerfile, so it may be for development; choose with -f Dockerfile, or -f and the Compose file"
            );
        if (last is null && File.Exists(Procfile))
            Console.Error.WriteLine(
                "note: the Procfile is not read, since the Compose file names the services; -f Dockerfile reads it"
            );
    }
}
