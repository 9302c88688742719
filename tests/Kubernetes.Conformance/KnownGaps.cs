namespace Orchestrator.Kubernetes.Conformance;

/// <summary>The behaviours that are not shown to hold here, with reasons. A test that claims one is skipped.</summary>
static class KnownGaps
{
    public static IReadOnlyDictionary<string, string> Reasons { get; } =
        new Dictionary<string, string>
        {
            ["aggregator-supports-the-sample-apiserver"] =
                "not tested: it needs upstream's sample server of 1.17, which no package has. A stand-in extension server is tested",
        };
}
