using Xunit.Abstractions;

namespace Orchestrator.Cluster;

/// <summary>Starts the collections that share a cluster first, then slow classes, so that no long one is left to run alone at the end.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    static readonly string[] Slow =
    [
        nameof(Tenancy.TeamSequenceTests),
        nameof(Ssh.LifecycleTests),
        nameof(HostProfiles.HostProfileTests),
        nameof(Deploy.DjangoDeployTests),
        nameof(Deploy.ShopExampleTests),
        nameof(Telemetry.TelemetryTests),
        nameof(StableAddressTests),
        nameof(EncryptedNetworkTests),
    ];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections
            .OrderBy(collection => collection.CollectionDefinition is null)
            .ThenBy(collection => !Slow.Any(name => collection.DisplayName.EndsWith(name, StringComparison.Ordinal)))
            .ThenBy(collection => collection.DisplayName, StringComparer.Ordinal);
}
