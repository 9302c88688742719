using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>Replaces the certificate of an agent or ingress that was off for too long, or renewed under a wrong clock.</summary>
static class ExpiredCertificate
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <returns>Why it failed; null if the machine has a new certificate.</returns>
    /// <exception cref="IOException">It can't be saved.</exception>
    public static async Task<string?> TryRecoverAsync(
        CredentialFiles files,
        IEnumerable<Uri> servers,
        TimeProvider clock,
        CancellationToken token
    )
    {
        List<string> failures = [];
        foreach (var server in servers)
        {
            try
            {
                await RecoverAsync(files, server, clock, token);
                return null;
            }
            catch (RpcException failure)
            {
                token.ThrowIfCancellationRequested();
                failures.Add($"{server.Authority}: {Joining.Reason(failure)}");
            }
        }

        return failures.Count > 0 ? string.Join("; ", failures) : "no server is known";
    }

    public static async Task RecoverAsync(
        CredentialFiles files,
        Uri server,
        TimeProvider clock,
        CancellationToken token
    )
    {
        using var key = CredentialFiles.NewKey();
        var request = RecoveryProof.Create(files.Current.Certificate, key);
        using var channel = Joining.Channel(server, files.AcceptsServer);
        var reply = await new Contracts.Joining.JoiningClient(channel).RecoverAsync(
            request,
            deadline: DateTime.UtcNow + Timeout,
            cancellationToken: token
        );
        RequireCurrent(reply, clock);
        files.Replace(reply.Certificate, key, reply.Roots);
    }

    /// <summary>A certificate from a server with a wrong clock would lock this machine out of all others.</summary>
    /// <exception cref="RpcException">It is not valid now.</exception>
    public static void RequireCurrent(JoinReply reply, TimeProvider clock)
    {
        using var issued = X509Certificate2.CreateFromPem(reply.Certificate);
        if (!Renewal.IsCurrent(issued, clock.GetUtcNow()))
            throw new RpcException(
                new(StatusCode.FailedPrecondition, "the new certificate is not valid by this machine's clock")
            );
    }
}
