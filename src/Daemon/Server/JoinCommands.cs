using Orchestrator.Contracts.Security;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.Daemon.Server;

/// <summary>What the first server of a new cluster tells whoever started it: how others join.</summary>
static class JoinCommands
{
    static readonly TimeSpan Life = TimeSpan.FromHours(24);

    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static async Task PrintAsync(ServerSettings settings, ClusterAuthority authority, CancellationToken token)
    {
        if (settings.IsDev) return;
        // systemd sets this when what is printed goes to the journal, where no secret belongs (systemd.exec(5)).
        if (Environment.GetEnvironmentVariable("JOURNAL_STREAM") is { Length: > 0 })
        {
            Console.WriteLine("`orch token create --role server` and `--role agent` print the commands to join other machines.");
            return;
        }

        var (server, agent) = (await NewAsync(authority, Purpose.Server, token), await NewAsync(authority, Purpose.Agent, token));
        var address = settings.ApiOf(settings.Advertise).Authority;
        Console.WriteLine($"""
            Created the cluster. For {Life.TotalHours} hours, other machines can join it with:
              orchd server --join {address} --token {server}
              orchd agent --join {address} --token {agent}
            The first admits one server. Later, `orch token create --role server|agent` prints such a command with a new token.
            """);
    }

    static async Task<string> NewAsync(ClusterAuthority authority, Purpose role, CancellationToken token)
    {
        while (true)
        {
            try
            {
                return await authority.NewTokenAsync(role, Life, token);
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(Pause, token); // the CA is on its way into the store
            }
        }
    }
}
