namespace Orchestrator.Manifests.Text;

/// <summary>One step of a YAML parser, whichever library produced it. Lines and columns count from 1.</summary>
/// <param name="Offset">Characters before it in the text.</param>
readonly record struct YamlEvent(YamlEventKind Kind, int Line, int Column, long Offset)
{
    /// <summary>The text of a scalar, or the name of the anchor that an alias refers to.</summary>
    public string Value { get; init; } = "";

    /// <summary>A scalar without quotes or block indicator.</summary>
    public bool IsPlain { get; init; }

    public string? Anchor { get; init; }

    public string? Tag { get; init; }
}

enum YamlEventKind
{
    DocumentStart,
    MappingStart,
    SequenceStart,
    CollectionEnd,
    Scalar,
    Alias,
}

/// <summary>The text is not YAML, or exceeds a limit.</summary>
sealed class YamlSyntaxException(int line, int column, string message) : Exception(message)
{
    public YamlSyntaxException(YamlEvent at, string message)
        : this(at.Line, at.Column, message) { }

    public int Line => line;

    public int Column => column;
}
