using System.Net;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Peering;
using Orchestrator.ControlPlane.Security;
using Orchestrator.Store;

namespace Orchestrator.Daemon.Hosting;

/// <summary>What makes this machine one of a cluster: its certificate, and where the servers are. Made at the first start and kept in the data directory.</summary>
/// <param name="Founded">Whether the cluster was made just now, by this start.</param>
sealed record Membership(CredentialFiles Files, KnownServers Servers, bool Founded)
{
    /// <summary>Noted beside the certificate of a machine that has come to a cluster, instead of making it.</summary>
    const string JoinedMark = "joined";

    const string ServersFile = "servers";

    static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);

    public bool HasJoined => Files.ReadSecret(JoinedMark) is not null;

    /// <summary>For a machine that a restore has made the first server.</summary>
    public static void ForgetOtherServers(CredentialFiles files)
    {
        files.ForgetSecret(JoinedMark);
        files.ForgetSecret(ServersFile);
        files.ForgetIncarnation();
    }

    /// <exception cref="StartException">This machine can't be one of the cluster.</exception>
    public static async Task<Membership> PrepareAsync(ServerSettings settings, TimeProvider clock, Serilog.ILogger log, CancellationToken token)
    {
        var files = new CredentialFiles(settings.CredentialDirectory);
        var servers = new KnownServers(Path.Combine(settings.CredentialDirectory, ServersFile), settings.Server ? settings.ApiOf(settings.Advertise) : null);
        if (files.Known is { } known)
        {
            CheckSame(settings, known.Identity);
            var isGood = known.Judge(known.Certificate, out var why) is not null;
            if (!isGood && settings.Server) isGood = ClusterAuthority.TryRenew(files, settings.CertificateLife, clock.GetUtcNow());
            if (!settings.Server && IsNew(settings, files, isGood) && await TryJoinAnewAsync(settings, files, servers, isGood, clock, log, token)) return new Membership(files, servers, Founded: false);
            if (!isGood)
            {
                throw new StartException($"the certificate of this machine is no longer valid: {why.TrimEnd('.')}; is its clock correct? "
                    + (settings.Server ? "Otherwise remove it with `orch cluster remove`, run `orchd reset --keep-volumes`, and join with a new token" : "Otherwise start it once with --join and a new --token; its volumes are kept"));
            }

            if (settings.Server && settings.Join.Count > 0 && servers.Count == 1 && !new Membership(files, servers, Founded: false).HasJoined && !settings.Join.Select(Joining.AddressOf).Any(servers.Contains))
                throw new StartException($"this machine created its own cluster and can't join {string.Join(", ", settings.Join)}: run `orchd reset` first, which deletes that cluster's data and this machine's volumes, or omit --join");
            // The servers may have moved. An agent tries --join by itself, and an ingress knows only this list.
            if (servers.Count == 0 || settings.Purpose == Purpose.Ingress) servers.Heard(servers.Union(settings.Join.Select(Joining.AddressOf)).Select(server => server.AbsoluteUri));
            if (servers.Count == 0) throw new StartException("this machine has joined a cluster but has lost its list of servers: start it with --join HOST:PORT");
            return new Membership(files, servers, Founded: false);
        }

        if (settings.Join.Count > 0)
        {
            files.WriteSecret(JoinedMark, "");
            await Joining.JoinAsync(settings, files, servers, clock, log, token);
            Remember(settings, files);
            return new Membership(files, servers, Founded: false);
        }

        if (!settings.Server) throw new StartException($"this machine has not joined a cluster: use --join HOST:PORT and --token; on a server, `orch token create --role {Identity.WordOf(settings.Purpose)}` prints the command");
        files.ForgetSecret(JoinedMark);
        ClusterAuthority.Found(files, settings.Name, settings.CertificateLife, clock.GetUtcNow());
        return new Membership(files, servers, Founded: true);
    }

    /// <summary>
    /// Whether a node is to join once more, with what it has on its disk: by a token that it has not used, after its certificate has expired, its cluster was restored, or it was taken out by mistake.
    /// </summary>
    static bool IsNew(ServerSettings settings, CredentialFiles files, bool isGood) =>
        settings.Join.Count > 0 && settings.Token is { } text && JoinToken.Parse(text) is { } token
        && (!isGood || files.ReadSecret(JoinedMark) != token.Id);

    /// <returns>False for a node that is refused and has a good certificate: it goes on as it is.</returns>
    static async Task<bool> TryJoinAnewAsync(ServerSettings settings, CredentialFiles files, KnownServers servers, bool isGood, TimeProvider clock, Serilog.ILogger log, CancellationToken cancel)
    {
        try
        {
            await Joining.JoinAsync(settings, files, servers, clock, log, cancel);
            Remember(settings, files);
            return true;
        }
        catch (StartException refused) when (isGood)
        {
            if (refused is not NobodyAnswersException) Remember(settings, files); // it is not tried again at every start
            log.Warning("Ignoring the new token; this machine keeps its membership: {Why}", refused.Message);
            return false;
        }
    }

    static void Remember(ServerSettings settings, CredentialFiles files) => files.WriteSecret(JoinedMark, JoinToken.Parse(settings.Token!)!.Id); // there is one

    /// <summary>
    /// Before the store of a server is opened for the first time: it is noted as a learner and takes a snapshot, or it is the first. A server that was here before and has no data any
    /// more has forgotten what it acknowledged, and whom it voted for: it would make the others lose writes.
    /// </summary>
    /// <returns>
    /// With the members that it begins with: those that vote and itself, so that it can vote for one of them from the moment that they count on it. One that had to be told first could
    /// leave a cluster of two without a leader for good. Until they count on it they give it no vote: its log lacks the entry that says so.
    /// </returns>
    /// <exception cref="StartException">It can't join, or its data are lost.</exception>
    public async Task<StoreOptions> EnterStoreAsync(ServerSettings settings, StoreOptions options, PeerClients peers, CancellationToken token)
    {
        var others = Servers.Where(server => server != settings.ApiOf(settings.Advertise)).ToList();
        if (others.Count == 0)
        {
            return Founded || ClusterAuthority.IsBeingMade(Files) ? options : throw new StartException(
                $"this machine created its cluster, but {options.DataDirectory} is empty; is its disk mounted? An empty cluster would stop every pod. If the data is lost, restore a backup with `orchd server restore FILE`, or start over with `orchd reset`, which deletes this machine's volumes unless you add --keep-volumes");
        }

        List<string> silent = [];
        foreach (var server in others)
        {
            try
            {
                var asked = new Maintenance.MaintenanceClient(peers.Channel(server));
                var members = await asked.ListMembersAsync(new ListMembersRequest(), deadline: DateTime.UtcNow + AskTimeout, cancellationToken: token);
                if (members.Members.Any(member => member.Raft == options.RaftEndpoint.ToString() && member.Role != MemberRole.Learner) || !HasJoined) throw Lost(settings, options, server);
                await asked.AddMemberAsync(new AddMemberRequest
                {
                    Name = settings.Name,
                    Raft = options.RaftEndpoint.ToString(),
                    Api = settings.ApiOf(settings.Advertise).ToString(),
                    Version = BuildInfo.Version,
                }, deadline: DateTime.UtcNow + options.OperationTimeout, cancellationToken: token);
                // Nobody sends a learner the log: it has what it begins with.
                var index = settings.Learner ? (await asked.StatusAsync(new StatusRequest(), deadline: DateTime.UtcNow + AskTimeout, cancellationToken: token)).AppliedIndex : 0;
                await ClusterStore.FetchSnapshotAsync(options, [peers.At(server)], index, token);
                if (settings.Learner) return options;
                var voters = members.Members.Where(member => member.Role != MemberRole.Learner).Select(member => IPEndPoint.Parse(member.Raft)).Append(options.RaftEndpoint);
                return options with { Join = false, Members = [.. voters.Select(raft => new StoreMember(raft, settings.ApiOf(raft.Address)))] };
            }
            catch (RpcException refused) when (!token.IsCancellationRequested)
            {
                silent.Add($"{server.Authority}: {refused.Reason()}");
            }
            catch (NoLeaderException late)
            {
                silent.Add($"{server.Authority}: {late.Message}");
            }
        }

        throw new StartException($"no server of the cluster is available to add this one ({string.Join("; ", silent)}); start it again when one is");
    }

    /// <summary>Tells the members that a server's data was opened at another address, so that <c>orch status</c> shows it.</summary>
    public static Task ReportMisplacedAsync(ServerSettings settings, NotAMemberException misplaced, PeerClients peers, CancellationToken token) =>
        Task.WhenAll(misplaced.Members.Select(async member =>
        {
            try
            {
                await new Maintenance.MaintenanceClient(peers.Channel(settings.ApiOf(member.Address)))
                    .StatusAsync(new StatusRequest { MisplacedAt = misplaced.Self.ToString() }, deadline: DateTime.UtcNow + (2 * AskTimeout), cancellationToken: token);
            }
            catch (RpcException)
            {
                // Expected at the old address of a server that has moved. The start fails with the reason either way.
            }
        }));

    static StartException Lost(ServerSettings settings, StoreOptions options, Uri server) =>
        new($"the cluster at {server.Authority} lists this server as a voter, but {options.DataDirectory} is empty: its Raft log and vote are lost. "
            + $"Remove it with `orch cluster remove {settings.Name}`, run `orchd reset --keep-volumes`, and join with a new token");

    static void CheckSame(ServerSettings settings, Identity known)
    {
        if (known.Name != settings.Name) throw new StartException($"this machine joined its cluster as {known.Name}, not as {settings.Name}; start it with --name {known.Name}, or run `orchd reset` first, which deletes its data and volumes");
        var wanted = settings.Purpose;
        if (known.Purpose != wanted) throw new StartException($"this machine joined its cluster as {Identity.WordOf(known.Purpose)}; start `orchd {Identity.WordOf(known.Purpose)}`, or run `orchd reset --keep-volumes` and join with a token of role {Identity.WordOf(wanted)}");
    }
}
