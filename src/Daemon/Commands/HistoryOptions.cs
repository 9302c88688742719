using System.CommandLine;
using Orchestrator.Daemon.Server;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.Daemon.Commands;

/// <summary>How much of the past a server keeps, to be looked back at and watched from.</summary>
sealed class HistoryOptions
{
    /// <summary>Fewer would cut off watchers that are only a moment behind.</summary>
    const int MinRevisions = 1_000;

    /// <summary>About what the history's disk space holds.</summary>
    const int MaxRevisions = 1_000_000;

    readonly Option<int?> _revisions = new("--history-revisions") { Description = "the number of revisions to retain in the history (default: all that fit its disk space); the same on all servers" };

    readonly Option<double> _hours = new("--history-hours") { Description = "the maximum age of retained revisions, in hours; the same on all servers", DefaultValueFactory = _ => Store.Archive.ArchiveOptions.DefaultAge.TotalHours };

    public void AddTo(Command command)
    {
        command.Options.Add(_revisions);
        command.Options.Add(_hours);
    }

    /// <exception cref="StartException">An option makes no sense.</exception>
    public HistorySettings Read(ParseResult parsed)
    {
        var (revisions, hours) = (parsed.GetValue(_revisions), parsed.GetValue(_hours));
        if (revisions is < MinRevisions or > MaxRevisions) throw new StartException($"--history-revisions {revisions}: must be from {MinRevisions} to {MaxRevisions}");
        if (hours is not (> 0 and <= 24 * 365)) throw new StartException($"--history-hours {hours}: must be more than 0 and at most a year");
        return new HistorySettings(revisions, TimeSpan.FromHours(hours));
    }
}
