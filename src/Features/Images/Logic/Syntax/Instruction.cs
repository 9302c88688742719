namespace Orchestrator.Dockerfiles.Syntax;

/// <summary>One instruction, split into its parts. Variables are not expanded yet.</summary>
/// <param name="Keyword">In upper case.</param>
/// <param name="Text">The whole instruction with its continuation lines joined, without heredoc bodies.</param>
sealed record Instruction(int Line, string Keyword, string Text)
{
    public IReadOnlyList<(string Name, string Value)> Flags { get; init; } = [];

    /// <summary>For ENV and LABEL, names and values alternate. A command in shell form is one argument.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>The arguments were written as a JSON array.</summary>
    public bool IsJson { get; init; }

    public IReadOnlyList<Heredoc> Heredocs { get; init; } = [];

    public string? Flag(string name) => AllFlags(name).FirstOrDefault();

    public IEnumerable<string> AllFlags(string name) =>
        Flags.Where(flag => flag.Name == name).Select(flag => flag.Value);
}

/// <summary>A here-document.</summary>
/// <param name="Expands">The delimiter is not quoted.</param>
/// <param name="StripsTabs">It was opened with <c>&lt;&lt;-</c>.</param>
sealed record Heredoc(string Name, bool Expands, bool StripsTabs)
{
    /// <summary>As written, each line with its newline.</summary>
    public string Body { get; init; } = "";

    public string Content =>
        StripsTabs ? string.Join('\n', Body.Split('\n').Select(line => line.TrimStart('\t'))) : Body;

    /// <summary>Null unless the word opens a heredoc.</summary>
    public static Heredoc? FromWord(string word)
    {
        var rest = word.AsSpan().TrimStart("0123456789");
        if (!rest.StartsWith("<<") || rest[2..].Contains('<'))
            return null;
        var stripsTabs = rest.StartsWith("<<-");
        var delimiter = rest[(stripsTabs ? 3 : 2)..].TrimStart().ToString();
        var name = string.Concat(delimiter.Where(letter => letter is not ('"' or '\'' or '\\')));
        return name.Length == 0 ? null : new Heredoc(name, !delimiter.AsSpan().ContainsAny('"', '\''), stripsTabs);
    }
}

/// <summary>A FROM instruction and those that follow it.</summary>
/// <param name="Name">In lower case; null if it has none.</param>
sealed record Stage(int Index, string? Name, Instruction From, List<Instruction> Instructions);
