using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>A path of fields and map keys, such as <c>.spec.labels['a.b']</c>, that a CRD gives into its own schema.</summary>
static partial class SchemaPath
{
    /// <param name="from">The path of the value that has the schema.</param>
    /// <returns>Null if it is malformed or leads to nothing that is declared.</returns>
    public static (StructuralSchema Schema, string Path)? Resolve(
        StructuralSchema schema,
        string relative,
        string from = ""
    )
    {
        for (var at = 0; at < relative.Length; )
        {
            var step = Step().Match(relative, at);
            var name = step.Groups["name"].Value.Replace(@"\'", "'").Replace(@"\\", @"\");
            if (!step.Success || schema.ForField(name) is not { } next)
                return null;
            from = next == schema.AdditionalProperties ? $"{from}[{name}]" : FieldErrorList.Below(from, name);
            (schema, at) = (next, at + step.Length);
        }

        return (schema, from);
    }

    [GeneratedRegex(@"\G(?:\.(?<name>[^.\[\]]+)|\['(?<name>(?:[^'\\]|\\.)*)'\])")]
    private static partial Regex Step();
}
