using System.Collections.ObjectModel;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>What to build, and how.</summary>
sealed record BuildOptions
{
    /// <summary>The directory that COPY and ADD read.</summary>
    public required string Context { get; init; }

    public required IReadOnlyList<string> Tags { get; init; }

    /// <summary>A path; null for the context's Dockerfile or Containerfile.</summary>
    public string? Dockerfile { get; init; }

    /// <summary>Used in place of a file.</summary>
    public string? DockerfileText { get; init; }

    /// <summary>What the contexts lack unless the Dockerfile names it; null sends all that is not ignored.</summary>
    public OmittedFiles? Omitted { get; init; }

    /// <summary>Null for the last stage.</summary>
    public string? Target { get; init; }

    public IReadOnlyDictionary<string, string> Args { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    public IReadOnlyDictionary<string, string> Labels { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The values for <c>RUN --mount=type=secret</c>, by id.</summary>
    public IReadOnlyDictionary<string, byte[]> Secrets { get; init; } = ReadOnlyDictionary<string, byte[]>.Empty;

    /// <summary>Each is <c>name=ip</c> or <c>name:ip</c>.</summary>
    public IReadOnlyList<string> ExtraHosts { get; init; } = [];

    /// <summary>Further contexts by name: a directory, or <c>docker-image://NAME</c>.</summary>
    public IReadOnlyDictionary<string, string> Contexts { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The namespace that will run the image, whose isolation holds for the build.</summary>
    public string Namespace { get; init; } = "";

    public bool NoCache { get; init; }

    public bool Pull { get; init; }

    public bool NoNetwork { get; init; }

    /// <summary>Null lets the server choose.</summary>
    public string? Node { get; init; }

    /// <summary>Such as linux/arm64; empty for the node's own.</summary>
    public IReadOnlyList<string> Platforms { get; init; } = [];

    /// <summary>A platform that no node has is a warning: a Compose file lists those of all its users.</summary>
    public bool SkipsAbsentPlatforms { get; init; }
}
