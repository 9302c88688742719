namespace Orchestrator.Dockerfiles.Paths;

/// <summary>The value of <c>--chmod</c>: octal, or symbolic as in chmod(1) with a umask of 0.</summary>
public sealed class ModeChange
{
    const uint AllBits = 0xFFF;
    const uint Execute = 0b001_001_001;

    readonly uint? _octal;
    readonly List<(uint Who, char Operator, string Permissions)> _actions = [];

    internal ModeChange(string text)
    {
        _octal = ParseOctal(text);
        foreach (var clause in _octal is null ? text.Split(',') : [])
        {
            var at = clause.AsSpan().IndexOfAnyExcept("ugoa");
            if (at < 0)
                throw Invalid(text);
            var who = at == 0 ? AllBits : clause[..at].Aggregate(0u, (bits, letter) => bits | BitsOf(letter));
            while (at < clause.Length)
            {
                var length = clause.AsSpan(at + 1).IndexOfAny("+-=");
                var permissions = length < 0 ? clause[(at + 1)..] : clause.Substring(at + 1, length);
                var isValid = permissions is "u" or "g" or "o" || permissions.All("rwxXst".Contains);
                if (clause[at] is not ('+' or '-' or '=') || !isValid)
                    throw Invalid(text);
                _actions.Add((who, clause[at], permissions));
                at += 1 + permissions.Length;
            }
        }
    }

    public uint Apply(uint mode, bool isDirectory)
    {
        foreach (var (who, operation, permissions) in _actions)
        {
            var bits = 0u;
            foreach (var letter in permissions)
            {
                bits |= letter switch
                {
                    'r' => Execute << 2,
                    'w' => Execute << 1,
                    'x' => Execute,
                    'X' => isDirectory || (mode & Execute) != 0 ? Execute : 0,
                    's' => 0b110_000_000_000u,
                    't' => 0b001_000_000_000u,
                    _ => ((mode >> (3 * "ogu".IndexOf(letter, StringComparison.Ordinal))) & 7) * Execute,
                };
            }

            bits &= who;
            mode = operation switch
            {
                '+' => mode | bits,
                '-' => mode & ~bits,
                _ => (mode & ~who) | bits,
            };
        }

        return _octal ?? mode;
    }

    /// <summary>Null unless it is an octal number up to 7777.</summary>
    internal static uint? ParseOctal(string text) =>
        text.Length > 0 && text.TrimStart('0').Length <= 4 && !text.AsSpan().ContainsAnyExceptInRange('0', '7')
            ? text.Aggregate(0u, (mode, digit) => (mode * 8) + (uint)(digit - '0'))
            : null;

    static uint BitsOf(char who) =>
        who switch
        {
            'u' => 0b100_111_000_000,
            'g' => 0b010_000_111_000,
            'o' => 0b001_000_000_111,
            _ => AllBits,
        };

    static InstructionException Invalid(string text) =>
        new($"--chmod={text} is not a mode; write it in octal, such as 755, or symbolically, such as u+x");
}
