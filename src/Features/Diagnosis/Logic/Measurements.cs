using Orchestrator.Diagnosis.Outcomes;

namespace Orchestrator.Diagnosis;

/// <summary>What a diagnosis needs beside objects: the servers' own findings, and the machines' outcomes.</summary>
/// <param name="Outcomes">Null if the user may not read them.</param>
public sealed record Measurements(IReadOnlyList<Finding> Checks, OutcomeSet? Outcomes)
{
    public static Measurements None { get; } = new([], null);

    /// <summary>For <c>orch</c>, the dashboard, alerts and metrics alike.</summary>
    public Diagnoser Diagnose(ClusterView view, DateTimeOffset now) =>
        new(view, now) { ServerChecks = Checks, Outcomes = Outcomes ?? OutcomeSet.Empty };
}
