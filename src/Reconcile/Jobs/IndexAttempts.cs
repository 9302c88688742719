using System.Globalization;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Jobs;

/// <summary>How often an index has failed. Each pod hands the numbers on to its replacement in annotations.</summary>
/// <param name="Last">The pod that they were read from.</param>
/// <param name="Ignored">Failures that the podFailurePolicy does not count. They still lengthen the back-off.</param>
sealed record IndexAttempts(Pod Last, int Failures, int Ignored)
{
    public DateTimeOffset? BackoffEnd { get; init; }

    public int Total => Failures + Ignored;

    public static IndexAttempts Before(Pod pod) =>
        new(pod, Number(pod, Job.IndexFailuresAnnotation), Number(pod, Job.IgnoredIndexFailuresAnnotation));

    public IndexAttempts AfterFailure(bool isIgnored) =>
        isIgnored ? this with { Ignored = Ignored + 1 } : this with { Failures = Failures + 1 };

    /// <param name="attempts">Null for the first pod of an index.</param>
    public static void Annotate(Dictionary<string, string> annotations, IndexAttempts? attempts)
    {
        annotations[Job.IndexFailuresAnnotation] = (attempts?.Failures ?? 0).ToString(CultureInfo.InvariantCulture);
        if (attempts is { Ignored: > 0 })
            annotations[Job.IgnoredIndexFailuresAnnotation] = attempts.Ignored.ToString(CultureInfo.InvariantCulture);
    }

    // A client may write any annotation; the bound keeps the sum from overflowing.
    static int Number(Pod pod, string annotation) =>
        int.TryParse(pod.Metadata.Annotations.GetValueOrDefault(annotation), out var number)
            ? Math.Clamp(number, 0, int.MaxValue / 4)
            : 0;
}
