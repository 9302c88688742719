using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.NodeHost.Hosting;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.Daemon.Server;

/// <summary>Opens a server's store, with keys from the other servers if it is joining or has lost its own.</summary>
static partial class StoreKeys
{
    /// <exception cref="StartException">A key is missing, and no other server provides it.</exception>
    public static async Task<ClusterStore> OpenAsync(
        StoreOptions options,
        PeerClients peers,
        IReadOnlyList<Uri> others,
        ILoggerFactory logs,
        CancellationToken token
    )
    {
        if (
            ClusterStore.IsNew(options)
            && await KeyExchange.FetchAsync(options, peers, others, [], token) is [_, ..] silent
        )
            throw new StartException(
                $"no server provides the encryption keys ({string.Join("; ", silent)}); start this one again when they are up"
            );
        while (true)
        {
            try
            {
                return await ClusterStore.OpenAsync(
                    options,
                    member => peers.At(member.Peer),
                    TimeProvider.System,
                    logs,
                    token
                );
            }
            catch (MissingKeyException missing)
            {
                var failures = await KeyExchange.FetchAsync(options, peers, others, missing.Ids, token);
                if (others.Count == 0 || failures.Count > 0)
                {
                    throw new StartException(
                        $"the store can't be decrypted: {missing.Message}"
                            + (
                                failures.Count > 0
                                    ? $", and no other server provides it ({string.Join("; ", failures)})"
                                    : ""
                            )
                            + ". Its data are intact: put the key file back, or restore a backup"
                    );
                }

                Fetched(logs.CreateLogger("orchd"), missing.Message);
            }
        }
    }

    [LoggerMessage(2406, LogLevel.Warning, "Fetched the encryption keys from another server, because {Problem}")]
    static partial void Fetched(ILogger log, string problem);
}
