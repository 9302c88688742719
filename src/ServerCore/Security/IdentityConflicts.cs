using System.Collections.Concurrent;
using System.Net;

namespace Orchestrator.ServerCore.Security;

/// <summary>What this server has lately seen of cloned servers and of other clusters, for <c>orch status</c>.</summary>
sealed class IdentityConflicts(TimeProvider clock)
{
    static readonly TimeSpan Expiry = TimeSpan.FromMinutes(1);

    readonly ConcurrentDictionary<string, (string Message, long Seen)> _seen = new();

    public IEnumerable<string> Current =>
        _seen
            .Values.Where(each => clock.GetElapsedTime(each.Seen) < Expiry)
            .Select(each => each.Message)
            .Order(StringComparer.Ordinal);

    /// <summary>The caller is not authenticated, so nothing of its certificate is repeated.</summary>
    public void ForeignServer() =>
        Add(
            "",
            "servers of another cluster, or with expired certificates, keep calling this one. If its data directory was "
                + "lost, it has founded a second cluster: run `orch cluster remove` for it in the first, then "
                + "`orchd reset --keep-volumes` here, and join with a new token"
        );

    public void MisplacedServer(string name, IPAddress address) =>
        Add(
            name,
            $"the machine at {address} has the data directory of server {name}, and is rejected; "
                + "if it is a clone, run `orchd reset` there and join it under another name; that deletes its data and volumes"
        );

    public void ServerFromBeforeRestore(string name) =>
        Add(
            name,
            $"server {name} from before the restore still runs, and is rejected; run `orchd reset --keep-volumes` there, which deletes its copy of the state, and join it with a new token"
        );

    void Add(string key, string message) => _seen[key] = (message, clock.GetTimestamp());
}
