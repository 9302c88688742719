using Orchestrator.ControlPlane.Alerts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Registry;

namespace Orchestrator.Compatibility.Formats;

/// <summary>Annotations and records in the store of a release keep their meaning.</summary>
public sealed class ControlPlaneFormatTests
{
    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task Every_object_is_as_the_release_printed_it(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);

        recorded.Release.AssertNoProblems(
            "its store reads differently.",
            JsonLoss.Between(recorded.Files.Objects, OfflineCluster.ObjectsOf(recorded.State))
        );
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task Failover_stays_opt_in_and_a_substitute_keeps_its_original(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var (fenced, unfenced) = (recorded.Find<StatefulSet>("fenced"), recorded.Find<StatefulSet>("unfenced"));

        Assert.True(AutomaticFailover.IsOptIn(fenced));
        Assert.True(AutomaticFailover.IsOn(fenced, fenced.Spec.Template));
        Assert.False(AutomaticFailover.IsOn(unfenced, unfenced.Spec.Template));
        var substitute = Assert.Single(recorded.State.All<Pod>(Pod.KindName), pod =>
            Substitution.IsSubstitute(recorded.State, pod)
        );
        Assert.Equal("n2", recorded.Find<Pod>(Substitution.OriginalName(substitute)!).Spec.NodeName);
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task Issuers_are_ready_and_no_certificate_is_issued_again(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var state = recorded.State;
        var issuers = IssuerView.All(state).ToDictionary(each => each.Resource.Name);
        var plans = CertificatePlan.All(state);

        Assert.Equal(["ca", "own", "self-signed"], issuers.Keys.Order());
        Assert.All(issuers.Values, issuer => Assert.Null(issuer.WhyNotReady(state)));
        Assert.Equal(
            ["http://ca.example/crl", "http://ca.example/ocsp", "http://ca.example/root"],
            issuers["ca"].CrlUrls.Concat(issuers["ca"].OcspUrls).Concat(issuers["ca"].IssuerUrls)
        );
        Assert.Equal(["leaf", "root"], plans.Select(each => each.Certificate.Name).Order());
        foreach (var plan in plans)
        {
            Assert.Null(plan.Outdated);
            Assert.True(
                SecretMetadata.IsCurrent(state, plan),
                $"The Secret of {plan.Certificate.Name} would be rewritten."
            );
        }
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task Receivers_silences_and_delivered_alerts_are_read(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var (receivers, silences) = AlertRecords.Settings(recorded.State);
        var alerts = AlertRecords.Alerts(recorded.State);

        recorded.AssertRecords("alert-receiver-", receivers);
        recorded.AssertRecords("alert-silence-", silences);
        recorded.AssertRecords("alert-state-", alerts);
        var receiver = Assert.Single(receivers);
        Assert.Equal(new Uri("http://127.0.0.1:14001/alerts"), ReceiverSecret.UrlOf(recorded.State, receiver));
        Assert.Contains(alerts, alert => alert.Notified.Contains(receiver.Id));
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task The_scheduler_knows_the_architecture_of_an_image(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var node = recorded.Find<Node>("s1");
        var labels = new Dictionary<string, string> { ["kubernetes.io/arch"] = "riscv64" };
        var mixed = recorded.State.With(
            new Node
            {
                Metadata = new()
                {
                    Name = "other",
                    Uid = "other",
                    Labels = labels,
                },
            }
        );

        Assert.Equal(node.Architecture(), Assert.Single(ImagePlatforms.Of(mixed)?.Find("note:1")?.Architectures ?? []));
        foreach (var record in recorded.State.Records(ManifestEntry.Kind))
            recorded.AssertWhole(record.Data, Assert.IsType<ManifestEntry>(RegistryEntry.From(record)).ToJson());
    }
}
