using System.Security.Authentication;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;

namespace Orchestrator.Cli.Connection;

/// <summary>The cluster's API through whichever of its servers answers.</summary>
/// <param name="credential">Who asks; null only where servers are spoken to without TLS.</param>
sealed class ClusterConnection(IReadOnlyList<Uri> servers, Credential? credential = null) : IDisposable
{
    /// <summary>How long a server may take to accept a connection before the next one is tried.</summary>
    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A machine that lost its power says nothing more; after so long without an answer, and so long again, its calls end.</summary>
    static readonly TimeSpan Silence = TimeSpan.FromSeconds(5);

    /// <summary>How often more than once at each server a call is tried that was broken off.</summary>
    const int Again = 1;

    readonly Dictionary<Uri, GrpcChannel> _channels = [];
    int _first;

    /// <summary>In place of a certificate.</summary>
    public BearerToken? Bearer { get; init; }

    /// <summary>Adjusts how each server is connected to.</summary>
    public Action<SocketsHttpHandler>? Configure { get; init; }

    /// <summary>The server that responded last.</summary>
    public Uri Server => servers[_first];

    /// <summary>The name in the certificate; null with a token.</summary>
    public string? User => credential?.Identity.Name;

    /// <summary>Another connection to the same servers as the same user.</summary>
    public ClusterConnection Duplicate() => new(servers, credential) { Bearer = Bearer, Configure = Configure };

    /// <summary>A request that a server did not take goes to the next one. It is safe to repeat: writes carry a request id.</summary>
    /// <exception cref="CliException">No server answers.</exception>
    public Task<T> AskAsync<T>(Func<Cluster.ClusterClient, Task<T>> ask) => FirstAsync(server => ask(new Cluster.ClusterClient(At(server))));

    /// <summary>The same for what is asked of the servers themselves.</summary>
    /// <exception cref="CliException">No server answers.</exception>
    public Task<T> MaintainAsync<T>(Func<Maintenance.MaintenanceClient, Task<T>> ask) => FirstAsync(server => ask(MaintenanceAt(server)));

    /// <summary>The same for the service of a module.</summary>
    public Task<T> CallAsync<T>(Func<ChannelBase, Task<T>> call) => FirstAsync(server => call(At(server)));

    /// <summary>One server and no other.</summary>
    public Maintenance.MaintenanceClient MaintenanceAt(Uri server) => new(At(server));

    /// <summary>The same of what would happen.</summary>
    /// <exception cref="CliException">No server answers.</exception>
    public Task<T> AskPlannerAsync<T>(Func<Planner.PlannerClient, Task<T>> ask) => FirstAsync(server => ask(new Planner.PlannerClient(At(server))));

    /// <summary>The same of who may come in.</summary>
    /// <exception cref="CliException">No server answers.</exception>
    public Task<T> AskAccessAsync<T>(Func<Access.AccessClient, Task<T>> ask) => FirstAsync(server => ask(new Access.AccessClient(At(server))));

    public Task<T> AskCertificatesAsync<T>(Func<Certificates.CertificatesClient, AsyncUnaryCall<T>> ask) =>
        FirstAsync(server => ask(new Certificates.CertificatesClient(At(server))).ResponseAsync);

    /// <summary>The address for a client that takes only one: the virtual IP if it responds here, or else a server that does.</summary>
    public async Task<Uri> StableAddressAsync(CancellationToken token)
    {
        try
        {
            if (!Uri.TryCreate((await FirstAsync(VersionAsync)).VipApi, UriKind.Absolute, out var vip)) return Server;
            await VersionAsync(vip);
            return vip;
        }
        catch (Exception failure) when (failure is RpcException or NoServerException && !token.IsCancellationRequested)
        {
            await Console.Error.WriteLineAsync($"warning: using {Server.Authority}, because the search for a live server or virtual IP failed: {failure.Reason()}");
            return Server;
        }

        Task<VersionReply> VersionAsync(Uri server) => new Cluster.ClusterClient(At(server)).VersionAsync(new(), cancellationToken: token).ResponseAsync;
    }

    /// <summary>A new certificate for the caller.</summary>
    /// <returns>Null where there is none to replace.</returns>
    /// <exception cref="RpcException">It is not given.</exception>
    public async Task<(string Certificate, string Key, string Roots)?> RenewAsync(CancellationToken token)
    {
        if (credential is null) return null;
        using var key = CredentialFiles.NewKey();
        var request = new RenewRequest { SigningRequest = ByteString.CopyFrom(CredentialFiles.RequestFor(key)) };
        var reply = await AskCertificatesAsync(client => client.RenewAsync(request, cancellationToken: token));
        return (reply.Certificate, key.ExportPkcs8PrivateKeyPem(), reply.Roots);
    }

    async Task<T> FirstAsync<T>(Func<Uri, Task<T>> ask)
    {
        RpcException? last = null;
        for (var i = 0; i < servers.Count + Again; i++)
        {
            if (i == servers.Count && !IsBrokenOff(last)) break;
            var index = (_first + i) % servers.Count;
            try
            {
                var answer = await ask(servers[index]);
                _first = index;
                return answer;
            }
            catch (RpcException failure) when (IsLost(failure) || Untrusted(failure.Status.DebugException) is not null)
            {
                if (last is null || IsUnreachable(last)) last = failure; // what a server says tells more than that another one is away
            }
        }

        if (Untrusted(last?.Status.DebugException) is { } why) throw new NoServerException(why);
        if (IsBrokenOff(last)) throw last!; // it is one
        throw new NoServerException(IsUnreachable(last)
            ? $"cannot connect to {string.Join(", ", servers.Select(server => server.Authority))}; is orchd running there? Specify other servers with --server or `orch config set-context`"
            : last?.Status.Detail ?? "no server is configured");
    }

    /// <summary>A stream of answers from a server that answers. It is not taken up again by another one when it breaks; <see cref="Watches"/> are.</summary>
    public Task<AsyncServerStreamingCall<T>> OpenAsync<T>(Func<Cluster.ClusterClient, AsyncServerStreamingCall<T>> open) => AskAsync(async client =>
    {
        var call = open(client);
        await call.ResponseHeadersAsync;
        ThrowIfRefused(call.GetStatus);
        return call;
    });

    /// <summary>A stream both ways with a server that answers: nothing of it is sent before one has.</summary>
    public Task<AsyncDuplexStreamingCall<TAsk, TAnswer>> OpenAsync<TAsk, TAnswer>(Func<Cluster.ClusterClient, AsyncDuplexStreamingCall<TAsk, TAnswer>> open) => AskAsync(async client =>
    {
        var call = open(client);
        await call.ResponseHeadersAsync;
        ThrowIfRefused(call.GetStatus);
        return call;
    });

    // A refusal before the first answer comes with the headers, which say nothing of it by themselves.
    public static void ThrowIfRefused(Func<Status> statusOf)
    {
        Status status;
        try
        {
            status = statusOf();
        }
        catch (InvalidOperationException)
        {
            return; // the call goes on
        }

        if (status.StatusCode != StatusCode.OK) throw new RpcException(status);
    }

    /// <summary>Whether a call ended because its server did, or the way there, and can be made to another one.</summary>
    public static bool IsLost(RpcException failure) => failure.StatusCode == StatusCode.Unavailable || IsBrokenOff(failure) || IsSilent(failure);

    public void Dispose()
    {
        foreach (var channel in _channels.Values) channel.Dispose();
    }

    // A server that ends, or a connection that does, takes its calls along. Not so where this program was told to end.
    static bool IsBrokenOff(RpcException? failure) => failure?.StatusCode == StatusCode.Cancelled && !Interruption.IsOf(failure);

    // A connection on which nobody answers any more ends as an internal error of this side.
    static bool IsSilent(RpcException failure) => failure.StatusCode == StatusCode.Internal && IsUnreachable(failure);

    // A server's own words come without an exception of this side.
    static bool IsUnreachable(RpcException? failure) => failure?.Status.DebugException is not null;

    static string? Untrusted(Exception? failure) => failure switch
    {
        null => null,
        AuthenticationException => "TLS handshake failed: the server belongs to another cluster, or rejects the context's certificate (another CA, or expired); copy admin.json again from a server's data directory"
            + (OperatingSystem.IsLinux() ? "" : $". Or this system lacks TLS 1.3, as Windows does before 11 and Server 2022: {failure.GetBaseException().Message}"),
        _ => Untrusted(failure.InnerException),
    };

    SocketsHttpHandler Handler()
    {
        var handler = GrpcHandler.Create(ConnectTimeout, Silence);
        if (credential is not null) handler.SslOptions = credential.ForAsking(credential.IsServer);
        Configure?.Invoke(handler);
        return handler;
    }

    GrpcChannel At(Uri server)
    {
        lock (_channels)
        {
            if (_channels.TryGetValue(server, out var channel)) return channel;
            if (credential is null && Bearer is null && server.Scheme == Uri.UriSchemeHttps)
                throw new NoServerException("no credentials to authenticate with: root on a server finds them automatically; elsewhere, copy admin.json from a server's data directory and run `orch config import`");
            var handler = Handler();
            channel = GrpcChannel.ForAddress(server, new GrpcChannelOptions
            {
                HttpHandler = handler,
                Credentials = server.Scheme == Uri.UriSchemeHttps ? Bearer?.Secure(handler) : null,
                DisposeHttpClient = true,
                MaxReceiveMessageSize = null, // that of a rollback carries a whole namespace
            });
            _channels[server] = channel;
            return channel;
        }
    }
}
