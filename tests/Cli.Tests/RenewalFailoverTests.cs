using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts.Security;

namespace Orchestrator.Cli.Tests;

public sealed class RenewalFailoverTests
{
    [Fact]
    public async Task A_renewal_skips_a_dead_server_also_as_the_first_call_of_a_connection()
    {
        await using var live = await FakeCluster.StartAsync([]);
        using Socket dead = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        dead.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var key = CredentialFiles.NewKey();
        CertificateRequest request = new(
            new Identity(Purpose.User, "admin", "").ToSubject(),
            key,
            HashAlgorithmName.SHA256
        );
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddHours(1));
        using ClusterConnection cluster = new(
            [new($"http://{dead.LocalEndPoint}"), new($"http://{live.Address}")],
            new(certificate, [certificate])
        );

        var response = await Assert.ThrowsAsync<RpcException>(() => cluster.RenewAsync(CancellationToken.None));

        Assert.Equal(StatusCode.Unimplemented, response.StatusCode); // from the live server, which has no CA
    }
}
