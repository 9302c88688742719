namespace Orchestrator.Model.Schema;

/// <summary>
/// Names an upstream field that restricts access and is not implemented. It is refused: dropping it with a warning
/// would serve without the restriction.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class UpstreamRestrictionAttribute(string field) : Attribute
{
    public string Field { get; } = field;

    /// <summary>The one field below it that restricts; null if all of it does.</summary>
    public string? Part { get; set; }
}
