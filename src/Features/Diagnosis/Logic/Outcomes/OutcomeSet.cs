using Orchestrator.Model.Meta;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Pods;

namespace Orchestrator.Diagnosis.Outcomes;

/// <summary>The outcomes that the user may read, indexed for diagnosis.</summary>
public sealed class OutcomeSet(IReadOnlyList<Outcome> all)
{
    readonly ILookup<string, Outcome> _byCheck = all.ToLookup(each => each.Check);
    readonly ILookup<(string, ResourceKey?), Outcome> _bySubject = all.ToLookup(each => (each.Check, each.Subject));
    readonly ILookup<(string, string), Outcome> _byReporter = all.ToLookup(each => (each.Check, each.Reporter));

    /// <summary>Stands for outcomes that could not be read.</summary>
    public static OutcomeSet Empty { get; } = new([]);

    public IReadOnlyList<Outcome> All => all;

    public IEnumerable<Outcome> Of(string check) => _byCheck[check];

    /// <summary>From its node: another one may have had a pod of this name.</summary>
    public IEnumerable<Outcome> Of(string check, Pod pod) =>
        About(check, pod.Key).Where(each => each.Reporter == pod.Spec.NodeName);

    public IEnumerable<Outcome> About(string check, ResourceKey subject) => _bySubject[(check, subject)];

    public IEnumerable<Outcome> From(string check, string reporter) => _byReporter[(check, reporter)];
}
