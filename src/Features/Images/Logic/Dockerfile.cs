using Orchestrator.Dockerfiles.Syntax;

namespace Orchestrator.Dockerfiles;

/// <summary>A parsed Dockerfile. It can be planned only if it has no problems.</summary>
public sealed class Dockerfile
{
    /// <summary>In characters. Large files belong in the build context, not in heredocs.</summary>
    public const int MaxLength = 1 << 20;

    /// <summary>Bounds the depth of stages that depend on each other.</summary>
    const int MaxStages = 500;

    readonly List<Problem> _problems = [];

    Dockerfile() { }

    /// <summary>In the order of their lines.</summary>
    public IReadOnlyList<Problem> Problems => [.. _problems.OrderBy(problem => problem.Line)];

    public IReadOnlyList<Problem> Warnings { get; private set; } = [];

    internal char Escape { get; private set; }

    /// <summary>The ARG instructions before the first FROM.</summary>
    internal List<Instruction> GlobalArgs { get; } = [];

    internal List<Stage> Stages { get; } = [];

    public static Dockerfile Parse(string text)
    {
        Dockerfile file = new();
        if (text.Length > MaxLength)
            file._problems.Add(new Problem(0, $"the file is longer than {MaxLength} characters"));
        else if (text.IndexOf('\0', StringComparison.Ordinal) is >= 0 and var nul)
            file._problems.Add(
                new Problem(text.AsSpan(0, nul).Count('\n') + 1, "NUL character; save the file as UTF-8")
            );
        else if (
            text.TrimEnd().Contains('\r', StringComparison.Ordinal) && !text.Contains('\n', StringComparison.Ordinal)
        )
            file._problems.Add(new Problem(1, "lines end with CR alone; save the file with LF or CRLF"));
        else
            file.Read(text);
        return file;
    }

    void Read(string text)
    {
        DockerfileReader reader = new(text, _problems);
        var instructions = reader.ReadAll();
        (Escape, Warnings) = (reader.Escape, reader.Warnings);
        // A FROM that could not be read would make each instruction after it look misplaced.
        var firstProblem = _problems.Count > 0 ? _problems[0].Line : int.MaxValue;
        foreach (var instruction in instructions)
        {
            if (instruction.Keyword == "FROM")
                AddStage(instruction);
            else if (Stages.Count > 0)
                Stages[^1].Instructions.Add(instruction);
            else if (instruction.Keyword == "ARG")
                GlobalArgs.Add(instruction);
            else if (instruction.Line < firstProblem)
            {
                firstProblem = instruction.Line;
                _problems.Add(new Problem(firstProblem, $"{instruction.Keyword} needs a FROM before it"));
            }
        }

        if (Stages.Count == 0 && _problems.Count == 0)
            _problems.Add(new Problem(1, "the file has no FROM instruction"));
    }

    void AddStage(Instruction from)
    {
        var name = from.Arguments.ElementAtOrDefault(2)?.ToLowerInvariant();
        if (name is not null && !(char.IsAsciiLetter(name[0]) && name.All(IsInStageName)))
            _problems.Add(
                new Problem(
                    from.Line,
                    $"the stage name \"{name}\" must be a letter followed by letters, digits or . _ -"
                )
            );
        if (Stages.Count == MaxStages)
            _problems.Add(new Problem(from.Line, $"the file has more than {MaxStages} stages"));
        Stages.Add(new Stage(Stages.Count, name, from, []));
    }

    static bool IsInStageName(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-';
}
