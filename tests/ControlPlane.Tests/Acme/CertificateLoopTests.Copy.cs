using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.ControlPlane.Tests.Acme;

public sealed partial class CertificateLoopTests
{
    [Fact]
    public async Task A_copy_orders_its_certificates_only_once_it_is_activated()
    {
        await using var authority = await Authority.StartAsync(Port);
        await PutAsync(
            JsonRecords.Of(ClusterCopy.Key.Name, ""),
            Issuer(authority),
            Ingress("web", "while-copy.example")
        );
        Begin(); // a queue reads its first state before this returns
        await PutAsync(Ingress("web", "a.example"));
        Assert.Equal(0, authority.Accounts);

        await _store.WriteAsync(
            new Command("activate", _time.GetUtcNow(), "test") { Operations = [new Delete(ClusterCopy.Key)] }
        );

        Assert.Contains("a.example", (await SecretAsync()).Metadata.Annotations.Values);
        Assert.Equal(1, authority.Orders);
    }
}
