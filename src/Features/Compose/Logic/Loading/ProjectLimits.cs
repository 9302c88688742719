using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Compose.Loading;

/// <summary>Bounds what a whole project expands to. The limits of single files, ranges and chains would multiply.</summary>
sealed class ProjectLimits(Diagnostics diagnostics)
{
    /// <summary>What a value counts beside its text.</summary>
    const int NodeSize = 32;

    readonly HashSet<string> _names = [];
    readonly Budget _services = new(1_000, "services");
    readonly Budget _ports = new(8_192, "ports");
    readonly Budget _copied = new(8 << 20, "characters from extends, include, env_file and label_file");

    public bool IsExceeded { get; private set; }

    /// <summary>Counts each name once, however many files have it.</summary>
    public bool AllowServices(Node services) =>
        Spend(_services, services.Entries().Count(each => _names.Add(each.Key)), services.Place, "services");

    public bool AllowPorts(int count, Place place, string path) => Spend(_ports, count, place, path);

    public bool AllowCopy(Node node, Place place, string path) =>
        !IsExceeded && Spend(_copied, SizeOf(node), place, path);

    public bool AllowCopy(string text, Place place) =>
        Spend(_copied, text.Length + (NodeSize * text.AsSpan().Count('\n')), place, "");

    static long SizeOf(Node node) =>
        NodeSize
        + (node.Text()?.Length ?? 0)
        + node.Items().Sum(SizeOf)
        + node.Entries().Sum(each => each.Key.Length + SizeOf(each.Value));

    bool Spend(Budget budget, long amount, Place place, string path)
    {
        if (!IsExceeded && (budget.Used += amount) > budget.Limit)
        {
            IsExceeded = true;
            diagnostics.Error(place, path, $"the project has more than {budget.Limit:N0} {budget.Unit}");
        }

        return !IsExceeded;
    }

    sealed record Budget(int Limit, string Unit)
    {
        public long Used { get; set; }
    }
}
