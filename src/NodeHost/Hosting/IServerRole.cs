using Orchestrator.Contracts.Security;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>Called once the data directory is locked.</summary>
delegate IServerRole ServerFactory(Serilog.ILogger log, ILoggerFactory logs);

/// <summary>What a server adds to the daemon. An interface, so that the native program contains none of it.</summary>
interface IServerRole : IServerCredentials, IDisposable
{
    bool HasLeader { get; }

    bool IsSoleMember { get; }

    /// <summary>Whether a blocking garbage collection can neither stall the cluster's writes nor cause an election.</summary>
    bool MayPause { get; }

    /// <summary>Completes if the Raft log fails.</summary>
    Task<Exception> Failed { get; }

    /// <summary>Opens the store, which all other members need. It may start the agent first.</summary>
    Task OpenAsync(Membership membership, AgentHost? agent, CancellationToken token);

    void AddTo(WebApplicationBuilder builder);

    void Map(WebApplication app);

    Task PrintJoinCommandsAsync(IServiceProvider services, CancellationToken token);

    /// <summary>Waits until another server has the virtual IP, if one can take it.</summary>
    Task HandOverVipAsync(IServiceProvider services);

    /// <summary>If this server leads, waits until another one does, for at most an election timeout.</summary>
    Task HandOverLeadershipAsync();

    ValueTask CloseAsync();
}

/// <summary>The steps of joining and renewal that need the CA's key.</summary>
interface IServerCredentials
{
    void CreateCluster(CredentialFiles files, DateTimeOffset now);

    void SaveClusterKey(CredentialFiles files, string key);

    /// <summary>Signs a new certificate if this one is not valid now: no other server would accept a request with it.</summary>
    bool TryRenew(CredentialFiles files, DateTimeOffset now);

    /// <summary>Reissues the current certificate if it lacks a SAN.</summary>
    void UpdateNames();

    /// <summary>Waits until <see cref="UpdateNames"/> may have work.</summary>
    Task WaitForNamesAsync(TimeProvider clock, CancellationToken token);

    /// <summary>A renewed certificate with this server's SANs; null to use it as it is.</summary>
    string? WithNames(string certificate);
}
