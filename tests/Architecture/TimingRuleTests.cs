using System.Text.RegularExpressions;
using Orchestrator.Testing;

namespace Orchestrator.Architecture;

/// <summary>Liveness timeouts come from ClusterTiming, and tests run with its defaults.</summary>
public sealed class TimingRuleTests
{
    const string FailureDetection =
        @"^src/(Store/(Raft/|StoreOptions|ClusterStore\.(Read|Write))|Reconcile/Nodes/|Ingress/Feed/RouteFeed"
        + "|ControlPlane/(Nodes/|Network/|Servers/Vip|Servers/ServerProbes)|ServerCore/(Peering/|ControlPlaneOptions)"
        + "|NodeAgent/(Session/|Uplink/|Members/MemberClient|Pods/PodFences|Networking/Vip/VipHolder)"
        + "|Contracts/(SessionPatience|GrpcHandler)|NodeHost/Hosting/StarvationGuard"
        + "|Daemon/Server/(ServerRole|ServerSettings|StoreMembership|TcpKeepAlive))";

    /// <summary>Pacing, batching, clean-up and policy. No peer counts as dead when one ends.</summary>
    static readonly string[] NotLiveness =
    [
        "AgentSession.LastWrite",
        "CallServer.HangUpTimeout",
        "ClockSkew.Most",
        "ClusterStore.Write.Pause",
        "ControlPlaneSession.LongestRest",
        "ControlPlaneSession.RestPerPod",
        "GrpcHandler.Shared",
        "HostReports.ProbeDelay",
        "MemberClient.RetryDelay",
        "NetworkFeed.Gathering",
        "NodeCalls.BetweenTries",
        "NodeFailurePolicy.Default",
        "PodFeed.Gathering",
        "PodTokens.Retry",
        "RoutesService.Between",
        "RoutesService.MaxBehind",
        "SessionPatience.EachNode",
        "SiloHost.Again",
        "SiloHost.Goodbye",
        "SiloHost.LoadInterval",
        "StorageFeed.Retry",
        "VipHolder.RetryInterval",
        "VipProbes.IdleInterval",
        "Withdrawal.Pause",
    ];

    static readonly string[] MayOverride =
    [
        "Cluster/DaemonOutageTests.cs", // the restart grace
        "Cluster/LeaderLossTests.cs", // the restart grace
        "Cluster/NativeAgentTests.cs", // a server's key in an agent's configuration
        "Cluster/Ssh/LifecycleTests.cs", // the restart grace, as a changed option
        "Cluster/StableAddressTests.cs", // the restart grace of the virtual IP
        "Cluster/StartTests.cs", // the options' ranges
    ];

    [Fact]
    public void Failure_detection_has_no_literal_timeout() =>
        Assert.Empty(
            (
                from source in Sources("src", FailureDetection)
                from literal in Regex.Matches(
                    source.Text,
                    @"(?:(\w+)(?: \{ get; \})? = (?:new\()?)?(TimeSpan\.From(Millis|S)econds|Delay|CancelAfter|AddSeconds)\(\d"
                )
                select $"{Path.GetFileNameWithoutExtension(source.Path)}.{literal.Groups[1]}"
            ).Except(NotLiveness)
        );

    [Fact]
    public void Cluster_tests_use_the_default_timing_unless_it_is_their_subject() =>
        Assert.Equal(
            MayOverride,
            Sources("tests", @"^tests/(Cluster|Testing|Load[^/]*|Kubernetes\.Conformance)/")
                .Where(source =>
                    Regex.IsMatch(
                        source.Text,
                        @"(?i:(?<!kube-)node[-_]lease\b|election[-_]timeout\b|restart[-_]grace\b)"
                    )
                )
                .Select(source => source.Path["tests/".Length..])
                .Order(StringComparer.Ordinal)
        );

    static IEnumerable<(string Path, string Text)> Sources(string folder, string pattern) =>
        from file in Directory.EnumerateFiles(RepoRoot.Below(folder), "*.cs", SearchOption.AllDirectories)
        let path = $"{folder}/{Path.GetRelativePath(RepoRoot.Below(folder), file)}"
        where Regex.IsMatch(path, pattern) && !path.Contains("/obj/", StringComparison.Ordinal)
        select (path, File.ReadAllText(file));
}
