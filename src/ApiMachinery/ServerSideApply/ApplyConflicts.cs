using System.Text;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>The 409 of an apply. kubectl and Helm show its message, and other clients parse its causes.</summary>
static class ApplyConflicts
{
    /// <summary>Each path repeats the keys above it, so all of them could be far larger than the object.</summary>
    const int MaxListedLength = 256 * 1024;

    /// <summary>Throws if any of the others owns a written field.</summary>
    public static void RequireNone(IEnumerable<ManagedEntry> others, FieldSet written)
    {
        var conflicts = others
            .Select(entry => entry with { Fields = entry.Fields.Intersect(written) })
            .Where(entry => !entry.Fields.IsEmpty)
            .OrderBy(entry => entry.Id, StringComparer.Ordinal)
            .ToList();
        if (conflicts.Count == 0)
            return;

        var (causes, list) = (new List<FieldError>(), new StringBuilder());
        foreach (var owner in conflicts.TakeWhile(_ => list.Length < MaxListedLength))
        {
            list.Append(list.Length == 0 ? " " : "\n").Append("conflicts with ").Append(owner).Append(':');
            foreach (var path in owner.Fields.Paths().TakeWhile(_ => list.Length < MaxListedLength))
            {
                causes.Add(new("FieldManagerConflict", path, $"conflict with {owner}"));
                list.Append("\n- ").Append(path);
            }
        }

        var count = conflicts.Sum(entry => entry.Fields.Count);
        if (count > causes.Count)
            list.Append("\nand ").Append(count - causes.Count).Append(" more");
        var message =
            count == 1 && causes is [var only]
                ? $"Apply failed with 1 conflict: {only.Message}: {only.Field}"
                : $"Apply failed with {count} conflicts:{list}";
        throw new ApiException(409, "Conflict", message) { Causes = causes };
    }
}
