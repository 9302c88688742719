namespace Orchestrator.Dockerfiles.Syntax;

/// <summary>Splits one logical line and checks what can be checked without the values of variables.</summary>
static class InstructionParser
{
    static readonly string[] BooleanFlags = ["link", "parents", "unpack", "keep-git-dir"];
    static readonly string[] RepeatableFlags = ["mount", "exclude", "device"];

    static readonly Dictionary<string, string[]> FlagsByKeyword = new()
    {
        ["ADD"] = ["chown", "chmod", "link", "exclude", "checksum", "unpack", "keep-git-dir"],
        ["ARG"] = [],
        ["CMD"] = [],
        ["COPY"] = ["from", "chown", "chmod", "link", "exclude", "parents"],
        ["ENTRYPOINT"] = [],
        ["ENV"] = [],
        ["EXPOSE"] = [],
        ["FROM"] = ["platform"],
        ["HEALTHCHECK"] = ["interval", "timeout", "start-period", "start-interval", "retries"],
        ["LABEL"] = [],
        ["MAINTAINER"] = [],
        ["ONBUILD"] = [],
        ["RUN"] = ["mount", "network", "security", "device"],
        ["SHELL"] = [],
        ["STOPSIGNAL"] = [],
        ["USER"] = [],
        ["VOLUME"] = [],
        ["WORKDIR"] = [],
    };

    /// <summary>
    /// The heredocs that a line opens. They are needed to find the next line, even if this one is wrong.
    /// </summary>
    public static List<Heredoc> HeredocsOf(string text, char escape)
    {
        var (keyword, rest) = Split(text);
        if (keyword == "ONBUILD")
            (keyword, rest) = Split(rest);
        if (keyword is not ("RUN" or "COPY" or "ADD") || !rest.Contains("<<", StringComparison.Ordinal))
            return [];
        rest = Words.Flags(rest, escape).Remainder;
        return Words.JsonArray(rest) is null
            ? [.. Words.WithHeredocs(rest).Select(Heredoc.FromWord).OfType<Heredoc>()]
            : [];
    }

    public static Instruction Parse(int line, string text, IReadOnlyList<Heredoc> heredocs, char escape)
    {
        var (keyword, afterKeyword) = Split(text);
        if (!FlagsByKeyword.TryGetValue(keyword, out var known))
            throw Unknown(Words.First(text).First);
        var (flags, rest) = Words.Flags(afterKeyword, escape);
        if (rest.Length == 0 && keyword is not ("CMD" or "ENTRYPOINT"))
            throw new InstructionException($"{keyword} needs an argument");
        var json = keyword is "RUN" or "CMD" or "ENTRYPOINT" or "SHELL" or "COPY" or "ADD" or "VOLUME"
            ? Words.JsonArray(rest)
            : null;
        Instruction instruction = new(line, keyword, text)
        {
            Flags = ReadFlags(keyword, flags, known),
            Arguments = json ?? ReadArguments(keyword, rest, heredocs, escape),
            IsJson = json is not null,
            Heredocs = heredocs,
        };
        return keyword switch
        {
            "FROM" when instruction.Arguments.Count != 1 && !HasStageName(instruction) =>
                throw new InstructionException("FROM takes an image and an optional name: FROM image AS name"),
            "COPY" or "ADD" when instruction.Arguments.Count < 2 => throw new InstructionException(
                $"{keyword} needs a source and a destination"
            ),
            "SHELL" when json is null or [] => throw new InstructionException(
                "SHELL takes a JSON array, such as [\"/bin/bash\", \"-c\"]"
            ),
            "RUN" when json is [] => throw new InstructionException("RUN needs a command"),
            "HEALTHCHECK" => ReadHealthCheck(instruction, rest),
            "ONBUILD" => CheckTrigger(instruction, rest, escape),
            _ => instruction,
        };
    }

    static (string Keyword, string Remainder) Split(string text)
    {
        var (keyword, rest) = Words.First(text);
        return (keyword.ToUpperInvariant(), rest);
    }

    static bool HasStageName(Instruction from) =>
        from.Arguments is [_, var word, _] && word.Equals("AS", StringComparison.OrdinalIgnoreCase);

    static IReadOnlyList<string> ReadArguments(
        string keyword,
        string rest,
        IReadOnlyList<Heredoc> heredocs,
        char escape
    ) =>
        keyword switch
        {
            "COPY" or "ADD" when heredocs.Count > 0 => Words.WithHeredocs(rest),
            "COPY" or "ADD" or "VOLUME" or "EXPOSE" or "FROM" => Words.AtBlanks(rest),
            "ARG" => Words.Quoted(rest, escape),
            "ENV" or "LABEL" => ReadPairs(keyword, rest, escape),
            _ => [rest],
        };

    static List<string> ReadPairs(string keyword, string rest, char escape)
    {
        var words = Words.Quoted(rest, escape);
        if (words is [var first, ..] && !first.Contains('=', StringComparison.Ordinal))
        {
            var (name, value) = Words.First(rest);
            return value.Length > 0
                ? [name, value]
                : throw new InstructionException($"{keyword} {name} needs a value: {keyword} {name}=value");
        }

        return
        [
            .. words.SelectMany(word =>
                word.Split('=', 2) is [{ Length: > 0 }, _] pair
                    ? pair
                    : throw new InstructionException(
                        $"{keyword}: \"{word}\" is not name=value; put a value with spaces in quotes"
                    )
            ),
        ];
    }

    static List<(string, string)> ReadFlags(string keyword, List<string> words, string[] known)
    {
        List<(string Name, string Value)> flags = [];
        foreach (var parts in words.Select(word => word.Split('=', 2)))
        {
            var (name, value) = (parts[0], parts.ElementAtOrDefault(1));
            if (!known.Contains(name))
            {
                var others = known.Length == 0 ? "none" : string.Join(", ", known.Select(flag => "--" + flag));
                throw new InstructionException($"{keyword} has no flag --{name}; it takes {others}");
            }

            if (flags.Exists(flag => flag.Name == name) && !RepeatableFlags.Contains(name))
                throw new InstructionException($"--{name} is given twice");
            if (BooleanFlags.Contains(name))
            {
                value = value?.ToLowerInvariant() ?? "true";
                if (value is not ("true" or "false"))
                    throw new InstructionException($"--{name} takes true or false, not \"{value}\"");
            }

            flags.Add((name, value ?? throw new InstructionException($"--{name} needs a value: --{name}=value")));
        }

        return flags;
    }

    /// <summary>The arguments become the Test field of the image's configuration.</summary>
    static Instruction ReadHealthCheck(Instruction instruction, string text) =>
        instruction with
        {
            Arguments = Split(text) switch
            {
                ("NONE", "") => ["NONE"],
                ("CMD", not "" and var command) when Words.JsonArray(command) is var json and not [] => json is null
                    ? ["CMD-SHELL", command]
                    : ["CMD", .. json],
                _ => throw new InstructionException("HEALTHCHECK takes NONE, or CMD and a command"),
            },
        };

    static Instruction CheckTrigger(Instruction instruction, string trigger, char escape)
    {
        if (Split(trigger).Keyword is ("ONBUILD" or "FROM" or "MAINTAINER") and var keyword)
            throw new InstructionException($"{keyword} is not allowed after ONBUILD");
        Parse(instruction.Line, trigger, instruction.Heredocs, escape);
        return instruction;
    }

    static InstructionException Unknown(string word)
    {
        var invisible = word.FirstOrDefault(letter =>
            char.IsControl(letter) || char.IsWhiteSpace(letter) || letter is '\u200B' or '\uFEFF'
        );
        if (invisible != '\0')
            return new(
                $"the instruction's name contains the invisible character U+{(int)invisible:X4}; retype the line"
            );
        var near = FlagsByKeyword.Keys.FirstOrDefault(keyword => IsNear(keyword, word.ToUpperInvariant()));
        return new($"unknown instruction {word}{(near is null ? "" : $"; did you mean {near}?")}");
    }

    // One letter added, dropped or changed, or two swapped.
    static bool IsNear(string one, string other)
    {
        var same = one.AsSpan().CommonPrefixLength(other);
        var (left, right) = (one[same..], other[same..]);
        var (leftRest, rightRest) = (left[Math.Min(1, left.Length)..], right[Math.Min(1, right.Length)..]);
        return leftRest == right
            || left == rightRest
            || leftRest == rightRest
            || (left is [var first, var second, .. var rest] && right == $"{second}{first}{rest}");
    }
}
