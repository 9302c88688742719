using System.Collections.ObjectModel;
using System.Text.Json.Nodes;

namespace Orchestrator.Dockerfiles.Planning;

/// <summary>What a build is given besides its Dockerfile.</summary>
/// <param name="Architecture">The builder's, as images name it, such as amd64.</param>
public sealed record BuildSettings(string Architecture)
{
    /// <summary>Empty for the last stage.</summary>
    public string Target { get; init; } = "";

    public IReadOnlyDictionary<string, string> Args { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    public IReadOnlyDictionary<string, string> Labels { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>What these names stand for, in place of a stage or image: another image, or if empty, a directory.</summary>
    public IReadOnlyDictionary<string, string> Contexts { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Whether the builder can produce this platform, such as linux/amd64.</summary>
    public bool Builds(string platform) =>
        platform
            .ToLowerInvariant()
            .Replace("x86_64", "amd64", StringComparison.Ordinal)
            .Replace("aarch64", "arm64", StringComparison.Ordinal)
            .Split('/') switch
        {
            [var only] => only == "linux" || only == Architecture,
            ["linux", var architecture, ..] => architecture == Architecture,
            _ => false,
        };
}

public abstract record PlanResult
{
    PlanResult() { }

    /// <param name="Stages">Those that the target needs, each after those it uses. The target is the last.</param>
    public sealed record Planned(IReadOnlyList<StagePlan> Stages, IReadOnlyList<string> Warnings) : PlanResult;

    /// <summary>Plan again with this image's configuration: its variables and triggers decide what follows.</summary>
    public sealed record NeedsImage(string Name, int Line) : PlanResult;

    public sealed record Invalid(IReadOnlyList<Problem> Problems) : PlanResult;
}

/// <summary>A file system that a stage starts from, or that a step reads.</summary>
public abstract record Source
{
    Source() { }

    public sealed record Scratch : Source;

    /// <param name="Name">Empty for the main one.</param>
    public sealed record Context(string Name = "") : Source;

    public sealed record Image(string Name) : Source;

    public sealed record Stage(int Index) : Source;
}

/// <param name="Name">Its own, or its number.</param>
/// <param name="Config">The image's configuration document, with the base image's rootfs and history.</param>
public sealed record StagePlan(
    int Index,
    string Name,
    Step From,
    Source Base,
    IReadOnlyList<Step> Steps,
    JsonObject Config
);
