using System.Text;

namespace Orchestrator.NodeHost.Edge;

/// <summary>Merges two expositions in Prometheus's text format or in OpenMetrics, where a metric family may appear only once.</summary>
static class MetricsText
{
    const string EdgeLabel = "process=\"edge\"",
        End = "# EOF";

    /// <summary>The edge process's samples get a label, since both processes have instruments of the same names.</summary>
    public static string Merge(string daemon, string edge)
    {
        OrderedDictionary<string, (List<string> Comments, List<string> Samples)> families = [];
        Add(daemon, sample => sample);
        Add(edge, WithEdgeLabel);
        StringBuilder text = new();
        foreach (var line in families.Values.SelectMany(family => family.Comments.Concat(family.Samples)))
            text.Append(line).Append('\n');
        return daemon.TrimEnd().EndsWith(End, StringComparison.Ordinal) ? $"{text}{End}\n" : text.ToString();

        void Add(string exposition, Func<string, string> change)
        {
            var name = "";
            foreach (var line in exposition.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                if (line[0] != '#')
                {
                    families.TryAdd(name, ([], []));
                    families[name].Samples.Add(change(line));
                }
                else if (line.Split(' ', 4) is [_, "TYPE" or "HELP" or "UNIT", var family, ..] words)
                {
                    families.TryAdd(name = family, ([], []));
                    var comments = families[name].Comments;
                    if (!comments.Exists(comment => comment.AsSpan(2).StartsWith(words[1])))
                        comments.Add(line);
                }
            }
        }
    }

    // The last brace: label values may contain others, as route patterns do.
    static string WithEdgeLabel(string sample) =>
        sample.LastIndexOf('}') is var end and > 0
            ? sample.Insert(end, sample[end - 1] is '{' or ',' ? EdgeLabel : $",{EdgeLabel}")
            : sample.Insert(sample.IndexOf(' '), $"{{{EdgeLabel}}}");
}
