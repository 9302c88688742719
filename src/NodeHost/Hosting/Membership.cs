using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>What makes this machine one of a cluster: its certificate, and where the servers are. Made at the first start and kept in the data directory.</summary>
/// <param name="Founded">Whether the cluster was made just now, by this start.</param>
sealed record Membership(CredentialFiles Files, KnownServers Servers, bool Founded)
{
    /// <summary>Noted beside the certificate of a machine that has come to a cluster, instead of making it.</summary>
    const string JoinedMark = "joined";

    const string ServersFile = "servers";

    /// <summary>Whether it has just joined, and its agent must wait until the previous machine's pods are fenced.</summary>
    public bool AwaitsFencing { get; private init; }

    public bool HasJoined => Files.ReadSecret(JoinedMark) is not null;

    /// <summary>For a machine that a restore has made the first server.</summary>
    public static void ForgetOtherServers(CredentialFiles files)
    {
        files.ForgetSecret(JoinedMark);
        files.ForgetSecret(ServersFile);
        files.ForgetIncarnation();
    }

    /// <exception cref="StartException">This machine can't be one of the cluster.</exception>
    public static async Task<Membership> PrepareAsync(NodeSettings settings, IServerCredentials? authority, TimeProvider clock, Serilog.ILogger log, CancellationToken token)
    {
        var files = new CredentialFiles(settings.CredentialDirectory);
        var servers = new KnownServers(Path.Combine(settings.CredentialDirectory, ServersFile), settings.Server ? settings.ApiOf(settings.Advertise) : null);
        if (files.Known is { } known)
        {
            CheckSame(settings, known.Identity);
            var isGood = known.Judge(known.Certificate, out var why) is not null;
            if (!isGood && authority is not null) isGood = authority.TryRenew(files, clock.GetUtcNow());
            if (!isGood && !settings.Server && !IsNew(settings, files, isGood: true))
            {
                var failure = await ExpiredCertificate.TryRecoverAsync(files, [.. servers.Union(settings.Join.Select(Joining.AddressOf))], clock, token);
                log.Information("This machine's certificate is not valid ({Why}); renewal: {Result}", why, failure ?? "succeeded");
                isGood = failure is null;
            }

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
            if (settings.Server) files.WriteSecret(NodeAgent.Networking.Vip.VipOptions.HoldFile, "");
            var joined = await Joining.JoinAsync(settings, authority, files, servers, clock, log, token);
            Remember(settings, files);
            return new Membership(files, servers, Founded: false) { AwaitsFencing = joined.AwaitsFencing };
        }

        if (authority is null) throw new StartException($"this machine has not joined a cluster: use --join HOST:PORT and --token; on a server, `orch token create --role {Identity.WordOf(settings.Purpose)}` prints the command");
        files.ForgetSecret(JoinedMark);
        authority.CreateCluster(files, clock.GetUtcNow());
        return new Membership(files, servers, Founded: true);
    }

    /// <summary>
    /// Whether a node is to join once more, with what it has on its disk: by a token that it has not used, after its certificate has expired, its cluster was restored, or it was taken out by mistake.
    /// </summary>
    static bool IsNew(NodeSettings settings, CredentialFiles files, bool isGood) =>
        settings.Join.Count > 0 && settings.Token is { } text && JoinToken.Parse(text) is { } token
        && (!isGood || files.ReadSecret(JoinedMark) != token.Id);

    /// <returns>False for a node that is refused and has a good certificate: it goes on as it is.</returns>
    static async Task<bool> TryJoinAnewAsync(NodeSettings settings, CredentialFiles files, KnownServers servers, bool isGood, TimeProvider clock, Serilog.ILogger log, CancellationToken cancel)
    {
        try
        {
            await Joining.JoinAsync(settings, null, files, servers, clock, log, cancel);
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

    static void Remember(NodeSettings settings, CredentialFiles files) => files.WriteSecret(JoinedMark, JoinToken.Parse(settings.Token!)!.Id); // there is one

    static void CheckSame(NodeSettings settings, Identity known)
    {
        if (known.Name != settings.Name) throw new StartException($"this machine joined its cluster as {known.Name}, not as {settings.Name}; start it with --name {known.Name}, or run `orchd reset` first, which deletes its data and volumes");
        var wanted = settings.Purpose;
        if (known.Purpose != wanted) throw new StartException($"this machine joined its cluster as {Identity.WordOf(known.Purpose)}; start `orchd {Identity.WordOf(known.Purpose)}`, or run `orchd reset --keep-volumes` and join with a token of role {Identity.WordOf(wanted)}");
    }
}
