using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Orchestrator.Contracts.Security;

namespace Orchestrator.Cli.Connection;

/// <summary>A service account or OIDC token, and the CA of the only servers that may see it.</summary>
sealed class BearerToken(string token, string rootsPem)
{
    /// <exception cref="CliException">The CA or the token is malformed.</exception>
    public ChannelCredentials Secure(SocketsHttpHandler handler)
    {
        if (token.Any(each => each is <= ' ' or > '~'))
            throw new CliException("the context's token has a space or a character that is not ASCII");
        X509Certificate2Collection roots = [];
        try
        {
            roots.ImportFromPem(rootsPem);
        }
        catch (CryptographicException broken)
        {
            throw new CliException($"the context's CA can't be used: {broken.Message}");
        }

        handler.SslOptions.CertificateChainPolicy = OfflineChain.Policy();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) =>
            Credential.Judge(shown as X509Certificate2, roots, out _) is { Purpose: Purpose.Server };
        return ChannelCredentials.Create(
            ChannelCredentials.SecureSsl,
            CallCredentials.FromInterceptor(
                (_, headers) =>
                {
                    headers.Add("authorization", $"Bearer {token}");
                    return Task.CompletedTask;
                }
            )
        );
    }
}
