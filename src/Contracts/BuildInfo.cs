using System.Text;

namespace Orchestrator.Contracts;

/// <summary>The version of this program, and the commit that it was built from.</summary>
public static class BuildInfo
{
    const int ShortCommitLength = 8;

    /// <summary>Empty unless <c>build.sh</c> built the program in a git checkout.</summary>
    public static string Commit => Stamp.Split('.')[0];

    /// <summary>The checkout had uncommitted changes.</summary>
    public static bool IsDirty => Stamp.Length > Commit.Length;

    /// <summary>A semantic version with the commit as build metadata, such as <c>0.3.0+1a2b3c4d</c>.</summary>
    public static string Version =>
        typeof(BuildInfo).Assembly.GetName().Version?.ToString(3)
        + (Commit.Length == 0 ? "" : $"+{Commit[..ShortCommitLength]}{Stamp[Commit.Length..]}");

    // stamp_commit in eng/sources.sh fills this in after the build, so that a new commit compiles nothing.
    static string Stamp =>
        Encoding.ASCII.GetString("orch-commit=______________________________________________"u8).Split('=', '_')[1];
}
