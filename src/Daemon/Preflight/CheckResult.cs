using Orchestrator.NodeAgent.Networking.Firewall;

namespace Orchestrator.Daemon.Preflight;

/// <summary>One line of <c>orchd check</c>.</summary>
/// <param name="Message">Unless it passed: what is wrong, then how to fix it.</param>
sealed record CheckResult(CheckStatus Status, string Area, string Message)
{
    public static CheckResult Ok(string area, string message) => new(CheckStatus.Ok, area, message);

    public static CheckResult Warn(string area, string message) => new(CheckStatus.Warn, area, message);

    public static CheckResult Fail(string area, string message) => new(CheckStatus.Fail, area, message);

    public static CheckResult Of(string area, HostProblem? problem, string success) =>
        problem is null
            ? Ok(area, success)
            : new(problem.IsFatal ? CheckStatus.Fail : CheckStatus.Warn, area, problem.Message);

    /// <summary>A failure for each problem, or one success.</summary>
    public static IEnumerable<CheckResult> From(string area, IEnumerable<string> problems, string success) =>
        problems.Select(problem => Fail(area, problem)).DefaultIfEmpty(Ok(area, success));

    public override string ToString() => $"{Status.ToString().ToUpperInvariant(), -4}  {Area, -8}  {Message}";
}

enum CheckStatus
{
    Ok,

    /// <summary>orchd would run, but maybe badly.</summary>
    Warn,

    /// <summary>orchd would not start, or could not do its job.</summary>
    Fail,
}
