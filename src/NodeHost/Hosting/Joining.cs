using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>The very first start of a machine that joins a cluster: it trades its token for a certificate. Nothing is kept unless all of it succeeds.</summary>
static class Joining
{
    static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Certificates begin an hour in the past, and leases are short: a clock that is further off than this makes trouble soon.</summary>
    static readonly TimeSpan MaxSkew = TimeSpan.FromMinutes(5);

    /// <exception cref="StartException">It can't join.</exception>
    public static async Task<JoinReply> JoinAsync(NodeSettings settings, IServerCredentials? server, CredentialFiles files, KnownServers servers, TimeProvider clock, Serilog.ILogger log, CancellationToken cancel)
    {
        if (settings.Token is not { } text) throw new StartException($"--join needs a token; on a server, `orch token create --role {Role(settings)}` prints the command with one");
        if (JoinToken.Parse(text) is not { } token) throw new StartException("malformed join token: copy all of it, from \"orch1.\" to its end");
        List<string> silent = [];
        foreach (var address in settings.Join.Select(AddressOf))
        {
            try
            {
                var authority = await DescribeAsync(address, cancel);
                var root = RootOf(authority, address, token, clock);
                if (files.Known is null && IPNetwork.TryParse(authority.ClusterCidr, out var pods)) Machine.CheckPodRange(settings, pods, isNewCluster: false);
                var reply = await TradeAsync(settings, server, address, token, root, files, servers, cancel);
                if (reply.Notice.Length > 0) log.Warning("{Notice}", reply.Notice);
                log.Information("joined the cluster as {Role} {Name} through {Server}", Role(settings), settings.Name, address.Authority);
                return reply;
            }
            catch (RpcException refused) when (IsAnswer(refused.StatusCode))
            {
                throw new StartException($"{address.Authority} rejected the join: {Reason(refused)}");
            }
            catch (RpcException refused)
            {
                cancel.ThrowIfCancellationRequested();
                silent.Add($"{address.Authority}: {Reason(refused)}");
            }
        }

        throw new NobodyAnswersException($"no server responds ({string.Join("; ", silent)}); check --join, and that the API port is open there");
    }

    /// <summary>What a server tells anybody. Nothing secret is sent, so it does not matter who responds.</summary>
    public static async Task<Authority> DescribeAsync(Uri address, CancellationToken cancel)
    {
        using var channel = Channel(address, _ => true);
        return await new Contracts.Joining.JoiningClient(channel).GetAuthorityAsync(new GetAuthorityRequest(), deadline: DateTime.UtcNow + AskTimeout, cancellationToken: cancel);
    }

    /// <summary>The root that the token is of.</summary>
    static X509Certificate2 RootOf(Authority authority, Uri address, JoinToken token, TimeProvider clock)
    {
        var roots = new X509Certificate2Collection();
        try
        {
            roots.ImportFromPem(authority.Roots);
        }
        catch (CryptographicException)
        {
            // As good as none.
        }

        if (roots.FirstOrDefault(root => Credential.Digest(root) == token.RootDigest) is not { } known)
        {
            var shown = roots.Count > 0 ? Credential.Digest(roots[0])[..12] : "none";
            throw new StartException($"the server at {address.Authority} does not belong to the token's cluster (its CA is {shown}, the token's {token.RootDigest[..12]}); the token was not sent; "
                + "check --join, or create a new token if the cluster's CA was rotated");
        }

        var ahead = clock.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(authority.UnixMilliseconds);
        if (ahead.Duration() > MaxSkew)
            throw new StartException($"the clock of this machine is {InWords(ahead.Duration())} {(ahead > TimeSpan.Zero ? "ahead of" : "behind")} that of {address.Authority}; synchronize it, for example with `timedatectl set-ntp true`, and start again");
        return known;
    }

    static async Task<JoinReply> TradeAsync(NodeSettings settings, IServerCredentials? server, Uri address, JoinToken token, X509Certificate2 root, CredentialFiles files, KnownServers servers, CancellationToken cancel)
    {
        X509Certificate2Collection roots = [root];
        using var channel = Channel(address, shown => Credential.Judge(shown, roots, out _) is { Purpose: Purpose.Server });
        using var key = CredentialFiles.NewKey();
        // What listens for the moment shows that this machine is reached where it says: at the API's port, which a firewall can be told of.
        using var listener = new Socket(settings.Advertise.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            listener.Bind(new IPEndPoint(settings.LocalAddress, settings.Ports.Api));
        }
        catch (SocketException taken) when (!settings.Server && taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            listener.Bind(new IPEndPoint(settings.LocalAddress, 0)); // another program's, which a node does not mind
        }

        listener.Listen();
        var reply = await new Contracts.Joining.JoiningClient(channel).JoinAsync(new JoinRequest
        {
            TokenId = token.Id,
            Secret = token.Secret,
            Role = Role(settings),
            Name = settings.Name,
            SigningRequest = ByteString.CopyFrom(CredentialFiles.RequestFor(key)),
            ReachedAt = new IPEndPoint(settings.Advertise, ((IPEndPoint)listener.LocalEndPoint!).Port).ToString(), // it is bound
            BehindNat = settings.BehindNat,
            CanEncrypt = settings is { Agent: false, Ingress: null } || (settings.CniConfigurations is null && NodeAgent.Networking.NetworkProbe.HasWireGuardTools),
        }, deadline: DateTime.UtcNow + AskTimeout, cancellationToken: cancel);
        // The certificate last: with it this machine has joined, and must know the rest.
        if (reply.ClusterKey.Length > 0) server?.SaveClusterKey(files, reply.ClusterKey);
        files.ForgetIncarnation();
        servers.Heard(reply.Servers);
        files.Replace(reply.Certificate, key, reply.Roots);
        return reply;
    }

    public static GrpcChannel Channel(Uri address, Func<X509Certificate2?, bool> judge)
    {
        var handler = GrpcHandler.Create(AskTimeout); // TLS for the first time in this process takes seconds on a slow machine
        handler.SslOptions = new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = SslProtocols.Tls13,
            CertificateChainPolicy = OfflineChain.Policy(),
            RemoteCertificateValidationCallback = (_, shown, _, _) => judge(shown as X509Certificate2),
        };
        return GrpcChannel.ForAddress(address, new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true });
    }

    /// <exception cref="StartException">It is no address.</exception>
    public static Uri AddressOf(string text) => Uri.TryCreate($"https://{text}", UriKind.Absolute, out var address) && address.Host.Length > 0 && address.AbsolutePath == "/"
        ? address.IsDefaultPort && !text.EndsWith(":443", StringComparison.Ordinal) ? new UriBuilder(address) { Port = Ports.DefaultApi }.Uri : address
        : throw new StartException($"invalid server address --join {text}; use host:port");

    static string Role(NodeSettings settings) => Identity.WordOf(settings.Purpose);

    /// <summary>Whether a server has made up its mind; all else may go better with another server, or later.</summary>
    static bool IsAnswer(StatusCode code) =>
        code is StatusCode.PermissionDenied or StatusCode.Unauthenticated or StatusCode.AlreadyExists or StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.ResourceExhausted;

    public static string Reason(RpcException failure)
    {
        for (var cause = failure.Status.DebugException; cause is not null; cause = cause.InnerException)
        {
            if (cause is SocketException refused) return refused.Message;
            if (cause is AuthenticationException) return "the TLS 1.3 handshake or the verification of its certificate failed";
        }

        return failure.Reason();
    }

    static string InWords(TimeSpan span) => span.TotalDays >= 1 ? $"{span.TotalDays:0.#} days" : span.TotalHours >= 1 ? $"{span.TotalHours:0.#} hours" : $"{span.TotalMinutes:0} minutes";
}
