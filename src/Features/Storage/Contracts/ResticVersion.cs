namespace Orchestrator.Contracts.Backups;

/// <summary>An older restic still works with a repository that such a version created, so it is not rejected.</summary>
public static class ResticVersion
{
    /// <summary>The first that reads repository format 2, which it and all later ones create.</summary>
    public static Version Minimum { get; } = new(0, 14);

    public static string Remedy => $"install restic {Minimum} or later on every machine";

    /// <param name="output">Of <c>restic version</c>.</param>
    /// <returns>Null if this version is recent enough.</returns>
    public static string? Problem(string output) =>
        output.Split(' ', '-') is not ["restic", var number, ..] || !Version.TryParse(number, out var version)
            ? $"`restic version` prints no version; {Remedy}"
        : version < Minimum ? $"restic {version} can't use backups that a newer one created; {Remedy}"
        : null;

    /// <summary>Adds the remedy to an error that an old version causes.</summary>
    public static string Explain(string error) =>
        error.Contains("unsupported repository version", StringComparison.Ordinal)
        || error.Contains("unknown flag", StringComparison.Ordinal)
            ? $"{error}; this machine's restic is too old: {Remedy}"
            : error;
}
