using Microsoft.Extensions.Logging;

namespace Orchestrator.Ingress;

/// <summary>A non-public member of the runtime or a library, which any update may remove. It is probed once.</summary>
/// <param name="name">The member, for the warning.</param>
/// <param name="fallback">What happens without it, for the warning.</param>
/// <param name="probe">Calls the member on a scratch object.</param>
sealed partial class PrivateMember(string name, string fallback, Action probe)
{
    readonly string? _problem = ProblemOf(probe);

    public bool IsAvailable => _problem is null;

    public void WarnIfMissing(ILogger log)
    {
        if (_problem is not null)
            LogMissing(log, name, fallback, _problem);
    }

    static string? ProblemOf(Action probe)
    {
        try
        {
            probe();
            return null;
        }
        catch (Exception missing) when (missing is MissingMemberException or TypeLoadException)
        {
            return missing.Message;
        }
    }

    [LoggerMessage(3060, LogLevel.Warning, "The private member {Member} is missing, so {Fallback}: {Problem}")]
    private static partial void LogMissing(ILogger log, string member, string fallback, string problem);
}
