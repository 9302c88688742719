namespace Orchestrator.Compose.Loading;

/// <summary>What the command line and the shell say about a project. Paths are relative to the working directory.</summary>
public sealed record ProjectOptions(string WorkingDirectory, IReadOnlyDictionary<string, string> Environment)
{
    /// <summary>Later ones override earlier ones. If empty, COMPOSE_FILE or the usual names.</summary>
    public IReadOnlyList<string> Files { get; init; } = [];

    /// <summary>The text of the file <c>-</c>.</summary>
    public string? StandardInput { get; init; }

    /// <summary>What messages call that file.</summary>
    public string StandardInputName { get; init; } = "-";

    public string? Name { get; init; }

    /// <summary>The directory of the first file if null.</summary>
    public string? ProjectDirectory { get; init; }

    /// <summary>In place of <c>.env</c>.</summary>
    public IReadOnlyList<string> EnvFiles { get; init; } = [];

    /// <summary>In place of the env files, secret files and the shell; null to read those.</summary>
    public VariableImport? Import { get; init; }

    /// <summary>Reads an override file only if it is named.</summary>
    public bool SkipsOverride { get; init; }

    public IReadOnlyList<string> Profiles { get; init; } = [];

    /// <summary>What may be read beside the directories of the project and its files.</summary>
    public IReadOnlyList<string> AllowedPaths { get; init; } = [];

    /// <summary>Only these services and what they depend on, whatever their profiles.</summary>
    public IReadOnlyList<string> Services { get; init; } = [];

    /// <summary>In place of the file's.</summary>
    public IReadOnlyDictionary<string, int> Replicas { get; init; } = new Dictionary<string, int>();

    public OneOff? OneOff { get; init; }

    /// <summary>Leaves out what <see cref="Services"/> depend on.</summary>
    public bool WithoutDependencies { get; init; }
}
