using System.Text;

namespace Orchestrator.Cluster.Tenancy;

/// <summary>Where a team keeps a marker.</summary>
enum Place
{
    Secret,
    Volume,
    Image,

    /// <summary>A service's output, which the team's viewers and the log receiver are meant to get.</summary>
    Log,

    /// <summary>The output of a one-off container, or of a service that stores no logs.</summary>
    Dump,
}

sealed record Marker(string Team, Place Place)
{
    public override string ToString() => $"marker-{Team}-{Place}";

    /// <summary>Also in base64, as a Secret shows it.</summary>
    public bool IsIn(string text) =>
        text.Contains($"{this}", StringComparison.Ordinal)
        || text.Contains(Convert.ToBase64String(Encoding.UTF8.GetBytes($"{this}")), StringComparison.Ordinal);
}

/// <summary>A user or a server that gets text from the cluster.</summary>
sealed class Reader(string name, Func<Marker, bool> mayRead)
{
    public string Name => name;

    public Func<Marker, bool> MayRead { get; set; } = mayRead;

    /// <summary>Every marker that has reached it.</summary>
    public HashSet<Marker> Seen { get; } = [];
}

/// <summary>Collects each marker that has reached a reader who may not read it.</summary>
sealed class Leaks(IEnumerable<string> teams)
{
    readonly List<Marker> _markers =
    [
        .. teams.SelectMany(team => Enum.GetValues<Place>().Select(place => new Marker(team, place))),
    ];

    public SortedSet<string> Found { get; } = new(StringComparer.Ordinal);

    public void Check(Reader reader, string source, string text)
    {
        foreach (var marker in _markers.Where(each => each.IsIn(text)))
        {
            reader.Seen.Add(marker);
            if (!reader.MayRead(marker))
                Found.Add($"{marker} reached {reader.Name} through {source}");
        }
    }
}
