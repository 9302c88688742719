namespace Orchestrator.Manifests.Text;

/// <summary>Of a key that a mapping has twice, the last one wins, as with kubectl. Charts do this by accident.</summary>
static class RepeatedKeys
{
    /// <summary>The node without the entries that later ones replace, each of which gets a warning.</summary>
    public static Node Remove(Node node, string path, List<Problem> warnings) =>
        node switch
        {
            MappingNode mapping => mapping with { Entries = [.. Distinct(mapping, path, warnings)] },
            SequenceNode list => list with
            {
                Items = [.. list.Items.Select((item, i) => Remove(item, $"{path}[{i}]", warnings))],
            },
            _ => node,
        };

    /// <summary>The entries that replace an earlier one.</summary>
    public static IEnumerable<MappingEntry> In(Node node) =>
        node switch
        {
            MappingNode mapping => mapping
                .Entries.GroupBy(entry => entry.Key, StringComparer.Ordinal)
                .SelectMany(same => In(same.Last().Value).Concat(same.Skip(1))),
            SequenceNode list => list.Items.SelectMany(In),
            _ => [],
        };

    static IEnumerable<MappingEntry> Distinct(MappingNode mapping, string path, List<Problem> warnings)
    {
        foreach (var same in mapping.Entries.GroupBy(entry => entry.Key, StringComparer.Ordinal))
        {
            var (last, below) = (same.Last(), FieldPath.Below(path, same.Key));
            var where = last.Place.Line > 0 ? $" at line {last.Place.Line}" : "";
            foreach (var replaced in same.SkipLast(1))
                warnings.Add(new(replaced.Place, below, $"duplicate key; the later value{where} is used"));
            yield return last with
            {
                Value = Remove(last.Value, below, warnings),
            };
        }
    }
}
