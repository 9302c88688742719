using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Compose.Loading;

/// <summary>Merges values in their long syntax. Source: Compose specification, "Merge and override".</summary>
static class Merging
{
    /// <summary>The tag of a value that removes the earlier one.</summary>
    public const string Reset = "!reset";

    /// <summary>The tag of a value that replaces the earlier one instead of being merged with it.</summary>
    public const string Override = "!override";

    /// <summary>Both tags stay in the result, because a service is merged with its base and then with earlier files.</summary>
    /// <param name="key">The key whose values these are.</param>
    public static Node Merge(Node? earlier, Node later, string key = "")
    {
        if (later.Tag is Reset or Override || earlier is null)
            return later;
        if (
            earlier is SequenceNode first
            && later is SequenceNode second
            && key is not ("command" or "entrypoint" or "test")
        )
            return first with { Items = [.. Unique(first.Items.Concat(second.Items), key)] };
        if (earlier is not MappingNode mapping || later is not MappingNode || (key == "logging" && Differ("driver")))
            return later;
        OrderedDictionary<string, MappingEntry> entries = new(
            mapping.Entries.Select(entry => KeyValuePair.Create(entry.Key, entry))
        );
        foreach (var entry in later.Entries())
        {
            entries[entry.Key] = entries.TryGetValue(entry.Key, out var old)
                ? (entry.Value is MappingNode ? old : entry) with
                {
                    Value = Merge(old.Value, entry.Value, entry.Key),
                }
                : entry;
        }

        return mapping with
        {
            Entries = [.. entries.Values],
        };

        bool Differ(string field) =>
            earlier.Get(field).Text() is { } one && later.Get(field).Text() is { } other && one != other;
    }

    /// <summary>Carries out what is left of the tags, and drops repeated items.</summary>
    public static Node Finish(Node node, string key = "")
    {
        var finished = node.Map((below, value) => value.Tag == Reset ? null : Finish(value, below));
        if (finished is SequenceNode list)
            finished = list with { Items = [.. Unique(list.Items, key)] };
        return finished.Tag == Override ? finished with { Tag = null } : finished;
    }

    /// <summary>Of items with the same identity, the last one in the place of the first.</summary>
    static IEnumerable<Node> Unique(IEnumerable<Node> items, string key) =>
        items
            .Select((item, i) => (item, Identity: Identity(item, key) ?? $"\0{i}"))
            .GroupBy(each => each.Identity)
            .Select(same => same.Last().item);

    static string? Identity(Node item, string key) =>
        key switch
        {
            "volumes" or "devices" => item.Get("target").Text(),
            "secrets" => item.Get("target").Text() ?? $"/run/secrets/{item.Get("source").Text()}",
            "configs" => item.Get("target").Text() ?? $"/{item.Get("source").Text()}",
            "env_file" => item.Get("path").Text(),
            "ports" =>
                $"{item.Get("host_ip").Text() ?? "0.0.0.0"} {item.Get("published").Text()} {item.Get("target").Text()} {item.Get("protocol").Text() ?? "tcp"}",
            "tmpfs" => item.Text()?.Split('=')[0],
            "cap_add"
            or "cap_drop"
            or "dns"
            or "dns_opt"
            or "dns_search"
            or "expose"
            or "links"
            or "profiles"
            or "aliases"
            or "tags"
            or "extra_hosts" => item.Text(),
            _ => null,
        };
}
