using System.Runtime.CompilerServices;

namespace Orchestrator.Manifests.Validation;

/// <summary>The interpolated path or message of a rule, which is formatted only if the rule is broken.</summary>
[InterpolatedStringHandler]
ref struct FindingText
{
    DefaultInterpolatedStringHandler _text;

    public FindingText(int literalLength, int formattedCount, bool holds, out bool isNeeded)
    {
        isNeeded = !holds;
        if (isNeeded)
            _text = new(literalLength, formattedCount);
    }

    public void AppendLiteral(string text) => _text.AppendLiteral(text);

    public void AppendFormatted<T>(T value, string? format = null) => _text.AppendFormatted(value, format);

    public string Take() => _text.ToStringAndClear();
}
