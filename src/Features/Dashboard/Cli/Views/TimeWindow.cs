using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Dashboard.Hosting;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Dashboard.Views;

/// <summary>
/// The time range of a call, in Unix milliseconds. The page sends either <c>since</c> and <c>until</c>, or
/// <c>last</c> for a window that slides.
/// </summary>
readonly record struct TimeWindow(long Since, long Until)
{
    /// <summary>The year 2100, which keeps all arithmetic on times in range.</summary>
    const long MaxMilliseconds = 4_102_444_800_000;

    /// <summary>Points and problems are stored late, so a window still changes for this long after its end.</summary>
    const long SettleMilliseconds = 120_000;

    /// <summary>A long window costs more and changes less, so it is refreshed after this share of its length.</summary>
    const int RefreshesPerWindow = 360;

    const long MinRefreshMilliseconds = 10_000;
    const long MaxRefreshMilliseconds = 300_000;

    public static long Now => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    public TimeRange ToMessage() => new() { SinceMilliseconds = Since, UntilMilliseconds = Until };

    /// <exception cref="CliException">The range is missing or empty.</exception>
    public static TimeWindow Of(BrowserCall call)
    {
        var now = Now;
        var window = call.Text("last") is ""
            ? new TimeWindow(call.Number("since", MaxMilliseconds), call.Number("until", MaxMilliseconds))
            : new TimeWindow(now - call.Number("last", now), now);
        return window.Since < window.Until ? window : throw new CliException("the time range must end after its start");
    }

    /// <summary>Sends a view of the call's window, and again whenever it changes.</summary>
    public static async Task FollowAsync(BrowserCall call, Func<TimeWindow, Task<JsonObject>> view)
    {
        while (true)
        {
            var window = Of(call);
            var isSettled = window.Until + SettleMilliseconds < Now;
            await call.SendIfChangedAsync(await view(window));
            if (isSettled)
                return;
            var pause = (window.Until - window.Since) / RefreshesPerWindow;
            await Task.Delay((int)Math.Clamp(pause, MinRefreshMilliseconds, MaxRefreshMilliseconds), call.Token);
        }
    }
}
