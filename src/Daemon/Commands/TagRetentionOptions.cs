using System.CommandLine;
using Orchestrator.NodeHost.Hosting;
using Orchestrator.Registry;

namespace Orchestrator.Daemon.Commands;

/// <summary>The options that let the registry remove unused tags.</summary>
sealed class TagRetentionOptions
{
    const int MaxDays = 3650;

    readonly Option<int?> _tags = new("--registry-keep-tags")
    {
        Description =
            "remove unused tags, except this many last pushed of each repository; off by default; the same on all servers",
    };

    readonly Option<int?> _days = new("--registry-keep-days")
    {
        Description =
            "remove unused tags, except those pushed within this many days; off by default; the same on all servers",
    };

    public TagRetentionOptions(Command command)
    {
        command.Options.Add(_tags);
        command.Options.Add(_days);
    }

    /// <exception cref="StartException">A value is out of range.</exception>
    public TagRetention? Read(ParseResult parsed)
    {
        var (tags, days) = (parsed.GetValue(_tags), parsed.GetValue(_days));
        if (tags < 1)
            throw new StartException($"{_tags.Name} {tags}: must be at least 1; omit it to keep all tags");
        if (days is < 1 or > MaxDays)
            throw new StartException($"{_days.Name} {days}: must be from 1 to {MaxDays}");
        return (tags ?? days) is null ? null : new(tags ?? 1, days * TimeSpan.FromDays(1));
    }
}
