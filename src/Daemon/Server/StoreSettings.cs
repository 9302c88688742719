using System.Net;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Registry;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;
using Orchestrator.Store.Archive;
using Orchestrator.Store.Memory;

namespace Orchestrator.Daemon.Server;

/// <summary>The store of a server, from the server's settings.</summary>
static class StoreSettings
{
    /// <summary>Several thousand status changes: hours of a small cluster on a full disk.</summary>
    const long ReserveBytes = 16 << 20;

    /// <param name="tls">How Raft's connections are secured; null where nothing is connected, as for a restore.</param>
    /// <param name="joined">Whether this server has come to a cluster that was there already.</param>
    public static StoreOptions Of(ServerSettings settings, ServerTls? tls = null, bool joined = false)
    {
        var self = RaftOf(settings, settings.Advertise);
        var options = new StoreOptions(DirectoryOf(settings), self, joined ? [] : [new StoreMember(self, settings.ApiOf(settings.Advertise))])
        {
            ServerName = settings.Name,
            Join = joined,
            BindAddress = tls is null ? null : settings.BindAddress,
            Keys = new KeyFile(Path.Combine(settings.CredentialDirectory, "secrets.keys")),
            LocalSnapshots = SnapshotsOf(settings),
            ReserveBytes = ReserveBytes,
            Memory = MemoryBudget.Process,
            Archive = HistoryPolicy.Options(settings.ClockJournal, settings.Outcomes) with { Age = settings.History?.Age ?? ArchiveOptions.DefaultAge, Revisions = settings.History?.Revisions },
            PeerAt = raft => settings.ApiOf(raft.Address), // the ports are the same on all servers
            Tls = tls is null ? null : new RaftTls(tls.AcceptAsync, tls.ConnectAsync),
        };
        options = options.WithTiming(settings.Timing);
        return (settings.History is { } history ? options with { HistoryRevisions = history.Revisions ?? options.HistoryRevisions, HistoryAge = history.Age } : options).UnderstoodByAll();
    }

    public static string DirectoryOf(ServerSettings settings) => Path.Combine(settings.DataDirectory, "store");

    public static LocalSnapshots SnapshotsOf(ServerSettings settings) =>
        new(Path.Combine(settings.DataDirectory, "snapshots"), Path.Combine(settings.CredentialDirectory, "snapshots.key"));

    public static RegistryStorage RegistryOf(ServerSettings settings) =>
        new(Path.Combine(settings.DataDirectory, "registry")) { QuotaBytes = settings.RegistryQuotaBytes, Retention = settings.TagRetention };

    public static IPEndPoint RaftOf(ServerSettings settings, IPAddress server) => new(server, settings.Ports.Raft);
}
