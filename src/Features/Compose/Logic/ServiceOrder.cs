namespace Orchestrator.Compose;

/// <summary>The order of <c>depends_on</c>.</summary>
public static class ServiceOrder
{
    /// <summary>Each wave depends only on earlier ones. What is left in a cycle comes last.</summary>
    public static List<List<T>> Waves<T>(
        IEnumerable<T> items,
        Func<T, string> nameOf,
        Func<T, IEnumerable<string>> dependenciesOf
    )
    {
        List<List<T>> waves = [];
        for (var left = items.ToList(); left.Count > 0; )
        {
            var names = left.Select(nameOf).ToHashSet();
            var waits = left.ToLookup(item => dependenciesOf(item).Any(names.Contains));
            waves.Add(waits[false].Any() ? [.. waits[false]] : left);
            left = waits[false].Any() ? [.. waits[true]] : [];
        }

        return waves;
    }
}
