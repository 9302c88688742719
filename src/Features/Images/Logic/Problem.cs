namespace Orchestrator.Dockerfiles;

/// <summary>A mistake in a Dockerfile or an ignore file.</summary>
/// <param name="Line">From 1; 0 for the file as a whole.</param>
public sealed record Problem(int Line, string Message)
{
    public string Format(string file) => Line > 0 ? $"{file}:{Line}: {Message}" : $"{file}: {Message}";

    public static string Format(string file, IEnumerable<Problem> problems) =>
        string.Join('\n', problems.Select(problem => problem.Format(file)));
}

/// <summary>
/// Abandons one instruction or pattern. The caller knows the line and records a <see cref="Problem"/>.
/// </summary>
sealed class InstructionException(string message) : Exception(message);
