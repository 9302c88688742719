using System.Text;

namespace Orchestrator.Dockerfiles.Syntax;

/// <summary>Turns text into instructions: parser directives, comments, continuation lines and heredoc bodies.</summary>
sealed class DockerfileReader(string text, List<Problem> problems)
{
    static readonly string[] StandardFrontends = ["docker/dockerfile", "docker/dockerfile-upstream"];

    // Scripts in heredocs would not run with the carriage returns of a file that was saved on Windows.
    readonly string[] _lines = text.TrimStart('\uFEFF').Replace("\r\n", "\n", StringComparison.Ordinal).Split('\n');
    int _read;

    public char Escape { get; private set; } = '\\';

    public List<Problem> Warnings { get; } = [];

    public List<Instruction> ReadAll()
    {
        ReadDirectives();
        List<Instruction> instructions = [];
        while (_read < _lines.Length)
        {
            if (IsBlankOrComment(_lines[_read++]))
                continue;
            var line = _read;
            try
            {
                if (JoinLines() is not { Length: > 0 } joined)
                    continue;
                List<Heredoc> heredocs = [.. InstructionParser.HeredocsOf(joined, Escape).Select(ReadBody)];
                instructions.Add(InstructionParser.Parse(line, joined, heredocs, Escape));
            }
            catch (InstructionException invalid)
            {
                problems.Add(new Problem(line, invalid.Message));
            }
        }

        return instructions;
    }

    static bool IsBlankOrComment(string line) => line.AsSpan().TrimStart() is [] or ['#', ..];

    void ReadDirectives()
    {
        HashSet<string> seen = [];
        for (; _read < _lines.Length; _read++)
        {
            if (_lines[_read].TrimStart() is not ['#', .. var comment])
                return;
            if (comment.Split('=', 2, StringSplitOptions.TrimEntries) is not [var key, { Length: > 0 } value])
                return;
            var name = key.ToLowerInvariant();
            if (name is not ("syntax" or "escape" or "check"))
                return;
            if (!seen.Add(name))
                Report($"the {name} directive is given twice");
            else if (name == "escape" && value is "\\" or "`")
                Escape = value[0];
            else if (name == "escape")
                Report($"the escape character must be \\ or `, not {value}");
            else if (name == "syntax" && !IsStandardFrontend(value))
                Report($"the frontend {value} is not supported; only docker/dockerfile is built in");
            else if (name == "check" && value.Contains("error=true", StringComparison.Ordinal))
                Warnings.Add(
                    new Problem(_read + 1, "check=error=true has no effect: Docker's build checks are not run")
                );
        }

        void Report(string message) => problems.Add(new Problem(_read + 1, message));
    }

    // From any registry, since mirrors are common.
    static bool IsStandardFrontend(string image)
    {
        var name = Words.First(image).First.Split('@')[0];
        var colon = name.LastIndexOf(':');
        var repository = "/" + (colon > name.LastIndexOf('/') ? name[..colon] : name);
        return StandardFrontends.Any(frontend => repository.EndsWith("/" + frontend, StringComparison.Ordinal));
    }

    string JoinLines()
    {
        StringBuilder joined = new();
        for (var line = _lines[_read - 1]; ; line = _lines[_read++])
        {
            var trimmed = line.AsSpan().TrimEnd(" \t\r");
            var continues = trimmed.EndsWith(Escape) && !trimmed[..^1].EndsWith(Escape);
            joined.Append(continues ? trimmed[..^1] : line);
            while (continues && _read < _lines.Length && IsBlankOrComment(_lines[_read]))
                _read++;
            if (!continues || _read == _lines.Length)
                return joined.ToString().Trim();
        }
    }

    Heredoc ReadBody(Heredoc heredoc)
    {
        StringBuilder body = new();
        while (_read < _lines.Length)
        {
            var line = _lines[_read++];
            if ((heredoc.StripsTabs ? line.TrimStart('\t') : line) == heredoc.Name)
                return heredoc with { Body = body.ToString() };
            body.Append(line).Append('\n');
        }

        throw new InstructionException($"the heredoc is not closed; end it with a line that holds only {heredoc.Name}");
    }
}
