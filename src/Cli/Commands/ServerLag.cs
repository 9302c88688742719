using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands;

/// <summary>
/// Which voters are catching up. Under load no two servers have the same index, so one lags only if it does not reach
/// within a second what another had applied at the start.
/// </summary>
static class ServerLag
{
    const int Retries = 5;

    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    public static string Text(long entries) => $"catching up ({entries} entries behind)";

    /// <returns>The entries that each server lacks; 0 for a learner, and for one that is unreachable or has failed.</returns>
    public static Task<long[]> MeasureAsync(
        IReadOnlyList<Member> members,
        IReadOnlyList<ServerStatus?> statuses,
        Func<int, Task<ServerStatus?>> askAgain,
        CancellationToken token
    )
    {
        var target = statuses.Max(status => status?.AppliedIndex) ?? 0;
        return Task.WhenAll(statuses.Select(LagAsync));

        async Task<long> LagAsync(ServerStatus? status, int index)
        {
            if (status is not { Failure: "" } || members[index].Role == MemberRole.Learner)
                return 0;
            for (var retry = 0; retry < Retries && status.AppliedIndex < target; retry++)
            {
                await Task.Delay(RetryDelay, token);
                if (await askAgain(index) is not { } newer)
                    break;
                status = newer;
            }

            return Math.Max(0, target - status.AppliedIndex);
        }
    }
}
