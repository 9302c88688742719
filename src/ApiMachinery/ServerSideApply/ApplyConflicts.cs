using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>The 409 of an apply. kubectl and Helm show its message, and other clients parse its causes.</summary>
static class ApplyConflicts
{
    /// <summary>Throws if any of the others owns a written field.</summary>
    public static void RequireNone(IEnumerable<ManagedEntry> others, FieldSet written)
    {
        var conflicts = others
            .OrderBy(entry => entry.Id, StringComparer.Ordinal)
            .Select(entry => (Owner: entry.ToString(), Paths: entry.Fields.Intersect(written).Paths().ToList()))
            .Where(each => each.Paths.Count > 0)
            .ToList();
        if (conflicts.Count == 0)
            return;

        var causes = conflicts
            .SelectMany(each =>
                each.Paths.Select(path => new FieldError("FieldManagerConflict", path, $"conflict with {each.Owner}"))
            )
            .ToList();
        var lines = conflicts.SelectMany(each =>
            each.Paths.Select(path => $"- {path}").Prepend($"conflicts with {each.Owner}:")
        );
        var message = causes is [var only]
            ? $"Apply failed with 1 conflict: {only.Message}: {only.Field}"
            : $"Apply failed with {causes.Count} conflicts: {string.Join('\n', lines)}";
        throw new ApiException(409, "Conflict", message) { Causes = causes };
    }
}
