using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Contracts.Security;

namespace Orchestrator.ServerCore.Security;

/// <summary>TLS between servers, for Raft and for node sessions: both sides are servers of this cluster, or the connection does not come to be.</summary>
public sealed class ServerTls(Gate gate, string door)
{
    /// <summary>Tells an upgraded server from one that still runs what its record says. Releases up to 0.4 offer none.</summary>
    static readonly SslApplicationProtocol Protocol = new("orch");

    /// <summary>Secures a connection that was accepted. The stream is disposed of when that fails.</summary>
    /// <exception cref="System.Security.Authentication.AuthenticationException">The other side is no server of this cluster, or was removed.</exception>
    public Task<Stream> AcceptAsync(Stream stream, CancellationToken token) =>
        SecureAsync(stream, (secured, judge) => secured.AuthenticateAsServerAsync(Announced(gate.Credentials.Current.ForAsked(judge)), token));

    /// <summary>Secures a connection that was made.</summary>
    /// <exception cref="System.Security.Authentication.AuthenticationException">As above.</exception>
    public Task<Stream> ConnectAsync(Stream stream, CancellationToken token) =>
        SecureAsync(stream, (secured, judge) => secured.AuthenticateAsClientAsync(Announced(gate.Credentials.Current.ForAsking(judge)), token));

    static SslServerAuthenticationOptions Announced(SslServerAuthenticationOptions options)
    {
        options.ApplicationProtocols = [Protocol];
        return options;
    }

    static SslClientAuthenticationOptions Announced(SslClientAuthenticationOptions options)
    {
        options.ApplicationProtocols = [Protocol];
        return options;
    }

    async Task<Stream> SecureAsync(Stream stream, Func<SslStream, Func<X509Certificate2?, bool>, Task> handshake)
    {
        var secured = new MemberStream(stream);
        try
        {
            Identity? other = null;
            await handshake(secured, shown => (other = gate.JudgeServer(shown, door)) is not null);
            if (secured.NegotiatedApplicationProtocol != Protocol && gate.RefuseIfTooOld(other!, door) is { } why) throw new AuthenticationException(why); // as below
            secured.Entered = gate.Entered(other!, secured.Dispose); // a handshake that succeeds has judged
            return gate.IsRemoved(other!) ? throw new AuthenticationException($"{other} was removed from the cluster") : secured; // as above
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }

    sealed class MemberStream(Stream inner) : SslStream(inner)
    {
        public IDisposable? Entered { get; set; }

        protected override void Dispose(bool disposing)
        {
            if (disposing) Entered?.Dispose();
            base.Dispose(disposing);
        }

        public override ValueTask DisposeAsync()
        {
            Entered?.Dispose();
            return base.DisposeAsync();
        }
    }
}
