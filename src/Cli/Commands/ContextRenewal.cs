using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;

namespace Orchestrator.Cli.Commands;

/// <summary>Extends the certificate of a saved context, for orch itself and for kubectl.</summary>
static class ContextRenewal
{
    /// <summary>Of its lifetime. Early, because it is renewed only when it is used.</summary>
    const double DueAfter = 0.1;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static bool IsDue(Credential credential) =>
        credential.Identity.IsRenewable && DateTimeOffset.UtcNow >= Renewal.Due(credential.Certificate, DueAfter);

    /// <summary>A failure is only a warning: the old certificate may still work.</summary>
    public static async Task<Context> TryRenewAsync(
        SavedContext saved,
        IEnumerable<string> servers,
        CancellationToken token
    )
    {
        try
        {
            return await RenewAsync(saved, servers, token);
        }
        catch (Exception failure)
            when (failure is CliException or RpcException or IOException or UnauthorizedAccessException
                && !token.IsCancellationRequested
            )
        {
            await Console.Error.WriteLineAsync(
                $"warning: the certificate of context {saved.Name} was not renewed: {failure.Reason()}"
            );
            return saved.Read();
        }
    }

    /// <summary>Also adds the cluster's servers to the context, which may outlive those that it was made with.</summary>
    public static async Task<Context> RenewAsync(
        SavedContext saved,
        IEnumerable<string> servers,
        CancellationToken token
    )
    {
        var old = saved.Read();
        using ClusterConnection cluster = new([.. servers.Select(SharedOptions.AddressOf)], Valid(old));
        using var key = CredentialFiles.NewKey();
        RenewRequest request = new()
        {
            SigningRequest = ByteString.CopyFrom(CredentialFiles.RequestFor(key)),
            Extend = true,
        };
        var reply = await cluster.AskCertificatesAsync(client =>
            client.RenewAsync(request, deadline: DateTime.UtcNow + Timeout, cancellationToken: token)
        );
        var renewed = old with
        {
            Certificate = reply.Certificate,
            Key = key.ExportPkcs8PrivateKeyPem(),
            Roots = reply.Roots,
            Servers = [.. old.Servers.UnionBy(reply.Servers, SharedOptions.AddressOf)],
        };
        if (!Valid(renewed).Identity.IsRenewable)
            throw new CliException($"server {cluster.Server.Authority} can't extend certificates until it is upgraded");
        if (!Renewal.IsCurrent(Valid(renewed).Certificate, DateTimeOffset.UtcNow))
            throw new CliException($"the clock of server {cluster.Server.Authority} is ahead of this machine's");
        saved.Replace(old, renewed);
        return renewed;
    }

    /// <exception cref="CliException">The context has no certificate, or an expired one.</exception>
    public static Credential Valid(Context context)
    {
        var credential = SharedOptions.CredentialOf(context)
            ?? throw new CliException("the context has no certificate");
        return credential.Certificate.NotAfter.ToUniversalTime() >= DateTime.UtcNow
            ? credential
            : throw new CliException(
                $"the context's certificate expired on {ExpiryOf(credential)}; import a new copy of admin.json, or a new kubeconfig of `orch user add`, with `orch config import`"
            );
    }

    public static string ExpiryOf(Credential credential) =>
        credential
            .Certificate.NotAfter.ToUniversalTime()
            .ToString("yyyy-MM-dd HH:mm 'UTC'", System.Globalization.CultureInfo.InvariantCulture);
}
