namespace Orchestrator.Model.Schema;

/// <summary>
/// Names fields that have an effect but stay in <see cref="Extensible.OtherFields"/>. There they survive a released
/// client's update, and are left out while a released server is a member.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class ExtensionFieldsAttribute(params string[] names) : Attribute
{
    public IReadOnlyList<string> Names => names;
}
