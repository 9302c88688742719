using Cronos;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Manifests.Validation;

/// <summary>Whether schedules and time zones can be understood.</summary>
static class CronSchedule
{
    /// <summary>What is wrong with a schedule, or null.</summary>
    public static string? Problem(string schedule)
    {
        if (schedule.Contains("TZ=", StringComparison.Ordinal)) return "a time zone goes into spec.timeZone";
        if (CronText.IntervalOf(schedule) is not null) return null;
        try
        {
            CronExpression.Parse(CronText.WithoutLargeSteps(schedule), CronFormat.Standard);
            return null;
        }
        catch (CronFormatException wrong)
        {
            return wrong.Message;
        }
    }

    /// <summary>Windows has other names for its zones, so there the check is left to the server.</summary>
    public static bool IsZone(string name) =>
        name.Length > 0 && !string.Equals(name, "Local", StringComparison.OrdinalIgnoreCase) && (OperatingSystem.IsWindows() || TimeZoneInfo.TryFindSystemTimeZoneById(name, out _));
}
