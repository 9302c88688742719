namespace Orchestrator.Testing.Clusters;

/// <summary>The programs under test, as <c>./build.sh</c> has built them, or those in the directory ORCH_PROGRAMS.</summary>
public static class Programs
{
    public static string Orch => Built("orch");

    public static string Orchd => Built("orchd");

    public static string Orun => Built("orun");

    /// <summary>Where this machine's newest PostgreSQL has its programs.</summary>
    public static string PostgresDirectory => Directory.GetDirectories("/usr/lib/postgresql")
        .Select(version => $"{version}/bin").Order(StringComparer.Ordinal).Last(directory => File.Exists($"{directory}/postgres"));

    static string Built(string name)
    {
        var path = Environment.GetEnvironmentVariable("ORCH_PROGRAMS") is { Length: > 0 } directory
            ? Path.GetFullPath(Path.Combine(directory, name))
            : RepoRoot.Below("artifacts", "bin", name);
        return File.Exists(path) ? path : throw new FileNotFoundException($"there is no {path}; ./build.sh makes it");
    }
}
