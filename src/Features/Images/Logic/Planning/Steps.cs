using Orchestrator.Dockerfiles.Paths;

namespace Orchestrator.Dockerfiles.Planning;

/// <summary>An instruction with its variables expanded. This type itself changes only the configuration.</summary>
/// <param name="Text">As written, so that the values of build arguments stay out of the image's history.</param>
public record Step(int Line, string Text);

/// <param name="Path">A clean path.</param>
/// <param name="User">The owner of the directories that are created; empty for root.</param>
public sealed record WorkdirStep(int Line, string Text, string Path, string User) : Step(Line, Text);

public sealed record RunStep(int Line, string Text) : Step(Line, Text)
{
    /// <summary>Where <see cref="Script"/> is mounted.</summary>
    public const string ScriptPath = "/dev/pipes/script";

    public required IReadOnlyList<string> Arguments { get; init; }

    /// <summary>NAME=VALUE, of ENV and ARG.</summary>
    public required IReadOnlyList<string> Environment { get; init; }

    /// <summary>NAME=VALUE, of the predefined proxy arguments. They are not part of the cache key.</summary>
    public required IReadOnlyList<string> Proxies { get; init; }

    public required string User { get; init; }

    public required string WorkingDirectory { get; init; }

    public required IReadOnlyList<RunMount> Mounts { get; init; }

    public required bool HasNetwork { get; init; }

    /// <summary>A heredoc that names its own interpreter.</summary>
    public string? Script { get; init; }
}

public enum MountType
{
    Bind,
    Cache,
    Tmpfs,
    Secret,
}

/// <param name="Target">A clean path; empty for a secret that is only a variable.</param>
public sealed record RunMount(MountType Type, string Target)
{
    /// <summary>What a bind mount shows, or what a new cache starts with.</summary>
    public Source From { get; init; } = new Source.Scratch();

    /// <summary>A clean path in <see cref="From"/>.</summary>
    public string Path { get; init; } = "";

    /// <summary>Of a cache or a secret.</summary>
    public string Id { get; init; } = "";

    public bool IsReadOnly { get; init; }

    /// <summary>One step at a time uses the cache.</summary>
    public bool IsLocked { get; init; }

    public bool IsRequired { get; init; }

    /// <summary>The variable that holds a secret.</summary>
    public string? Variable { get; init; }

    public uint Mode { get; init; }

    public uint Uid { get; init; }

    public uint Gid { get; init; }

    /// <summary>Of a tmpfs; 0 for the kernel's default.</summary>
    public long SizeBytes { get; init; }
}

/// <summary>COPY or ADD.</summary>
public sealed record CopyStep(int Line, string Text) : Step(Line, Text)
{
    public required Source From { get; init; }

    public required IReadOnlyList<CopyInput> Inputs { get; init; }

    /// <summary>A clean path.</summary>
    public required string Destination { get; init; }

    /// <summary>The destination was written with a trailing slash.</summary>
    public required bool IntoDirectory { get; init; }

    public required PathFilter Excluded { get; init; }

    public string? Chown { get; init; }

    public ModeChange? Chmod { get; init; }

    /// <summary>The layer is made without looking at those below it, and so stays cached when they change.</summary>
    public bool Link { get; init; }

    /// <summary>The expanded flags and arguments: with the files read, all that the result depends on.</summary>
    public required IReadOnlyList<string> Definition { get; init; }
}

public abstract record CopyInput
{
    CopyInput() { }

    /// <summary>Files of the step's source.</summary>
    /// <param name="Written">As the Dockerfile has it, for messages.</param>
    /// <param name="Root">The clean path before the first wildcard.</param>
    /// <param name="Pattern">Matches paths relative to the root; null for the root itself.</param>
    /// <param name="KeepsParents">A match keeps its path relative to the root.</param>
    public sealed record Files(string Written, string Root, Glob? Pattern, bool KeepsParents, bool Unpacks) : CopyInput;

    public sealed record Inline(string Name, string Content) : CopyInput;

    /// <param name="Checksum">Such as <c>sha256:...</c>; null if any content will do.</param>
    public sealed record Download(Uri Url, string? Checksum, bool Unpacks) : CopyInput;
}
