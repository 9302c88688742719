using System.Collections.Concurrent;

namespace Orchestrator.Kubernetes.Conformance.Runner;

/// <summary>Which behaviours held in this run.</summary>
static class Results
{
    static readonly ConcurrentDictionary<(string Behaviour, bool OnReference), bool> Passed = new();

    public static void Record(string behaviour, bool onReference, bool passed) =>
        Passed.AddOrUpdate((behaviour, onReference), passed, (_, earlier) => earlier && passed);

    public static bool Held(string behaviour, bool onReference) => Passed.GetValueOrDefault((behaviour, onReference));
}
