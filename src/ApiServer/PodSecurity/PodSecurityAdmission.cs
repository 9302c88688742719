using Orchestrator.ApiServer.Admission;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>Holds pods to the standards that the labels of their namespace name, and validates those labels.</summary>
public sealed class PodSecurityAdmission : IAdmissionPlugin
{
    /// <summary>As in Kubernetes: labelling a large namespace must not take long.</summary>
    const int MaxExistingPods = 3000;

    public WriteStep Validate(Draft draft, WriteStep write)
    {
        var warnings = write switch
        {
            // A write to /status can change labels too.
            { Resource: Namespace labelled, Operation: Create or Update or UpdateStatus { WithMetadata: true } } =>
                CheckLabels(draft, write, labelled),
            { Resource: { } resource, Operation: Create or Update }
                when PodJson.IsIn(resource) && NeedsCheck(draft, write) => CheckPod(draft, write, resource),
            _ => [],
        };
        return warnings.Count == 0 ? write : write with { Warnings = [.. write.Warnings, .. warnings] };
    }

    public string? RejectControllerPod(ClusterState state, Pod pod) =>
        PolicyOf(Stored(state, pod.Namespace)) is { Enforce: { Level: not Level.Privileged } enforced }
            ? Describe("violates", enforced, PodJson.Of(pod))
            : null;

    /// <summary>A pod that predates the policy can still be relabelled and lose its finalizers, and a workload be scaled.</summary>
    static bool NeedsCheck(Draft draft, WriteStep write) =>
        write.Operation is Update { Resource: Pod pod } && draft.State.Find(pod.Key) is Pod live
            ? (!ModelJson.Same(pod.Spec, live.Spec) || AnnotationChecks.Differ(pod, live))
                && AllViolations(pod).Except(AllViolations(live)).Any()
            : draft.Access?.Subresource != "scale";

    static List<Violation> AllViolations(Pod pod) =>
        new Standard(Level.Restricted, Standard.Latest).Check(PodJson.Of(pod));

    static List<string> CheckPod(Draft draft, WriteStep write, Resource resource)
    {
        // A request may create or relabel the namespace along with what is in it.
        var written = draft.Steps.FindLast(step =>
            step.Resource is Namespace home && step.Operation is Create or Update && home.Name == resource.Namespace
        );
        if (PolicyOf(written?.Resource ?? Stored(draft.State, resource.Namespace)) is not { } policy)
            return [];
        if (resource is Pod)
            Annotate("enforce-policy", policy.Enforce.ToString());
        if (policy.Errors is [var (path, message), ..])
            Annotate("error", $"Failed to parse policy: {path}: Invalid value: {message}");
        if (policy.AllowsEverything)
            return [];

        var pod = PodJson.Of(resource);
        if (Describe("would violate", policy.Audit, pod) is { } audited)
            Annotate("audit-violations", audited);
        if (resource is Pod && Describe("violates", policy.Enforce, pod) is { } rejected)
        {
            draft.Problems.Add(
                new WriteProblem(write.Index, "", rejected, ProblemKind.Forbidden) { Key = resource.Key }
            );
            return [];
        }

        return Describe("would violate", policy.Warn, pod) is { } warning ? [warning] : [];

        void Annotate(string key, string value) => draft.Caller.Audit?.Annotate(NamespacePolicy.Prefix + key, value);
    }

    static List<string> CheckLabels(Draft draft, WriteStep write, Namespace labelled)
    {
        var (policy, old) = (new NamespacePolicy(labelled.Metadata.Labels), PolicyOf(draft.State.Find(labelled.Key)));
        if (policy.Errors.Count > 0 && !policy.Errors.SequenceEqual(old?.Errors ?? []))
        {
            draft.Problems.AddRange(
                policy.Errors.Select(each => new WriteProblem(write.Index, each.Path, each.Message)
                {
                    Key = labelled.Key,
                })
            );
            return [];
        }

        var enforced = policy.Enforce;
        var mayBeStricter =
            old is not null
            && enforced.Level != Level.Privileged
            && (enforced.Level > old.Enforce.Level || enforced.Minor != old.Enforce.Minor);
        return mayBeStricter ? [.. WarnOfExistingPods(draft.State, labelled.Name, enforced)] : [];
    }

    static IEnumerable<string> WarnOfExistingPods(ClusterState state, string @namespace, Standard enforced)
    {
        var pods = state.In<Pod>(Pod.KindName, @namespace).ToList();
        if (pods.Count > MaxExistingPods)
            yield return $"new PodSecurity enforce level only checked against the first {MaxExistingPods} of {pods.Count} existing pods";

        // Replicas are alike, so one of each controller comes first.
        var lines = pods.GroupBy(pod => pod.Metadata.Controller()?.Uid ?? pod.Name)
            .SelectMany(replicas => replicas.Index())
            .OrderBy(each => each.Index)
            .Take(MaxExistingPods)
            .GroupBy(
                each => string.Join(", ", enforced.Check(PodJson.Of(each.Item)).Select(found => found.Reason)),
                each => each.Item.Name
            )
            .Where(names => names.Key.Length > 0)
            .Select(names => $"{names.Min(StringComparer.Ordinal)}{Others(names.Count() - 1)}: {names.Key}")
            .Order(StringComparer.Ordinal)
            .ToList();
        if (lines.Count > 0)
            yield return $"existing pods in namespace \"{@namespace}\" violate the new PodSecurity enforce level \"{enforced}\"";
        foreach (var line in lines)
            yield return line;

        static string Others(int count) => count == 0 ? "" : $" (and {count} other {Violation.Plural("pod", count)})";
    }

    static Namespace? Stored(ClusterState state, string name) => state.Find<Namespace>(Namespace.KindName, "", name);

    static NamespacePolicy? PolicyOf(Resource? @namespace) =>
        @namespace is null ? null : new(@namespace.Metadata.Labels);

    static string? Describe(string verb, Standard standard, PodJson pod) =>
        standard.Check(pod) is [_, ..] found ? $"{verb} PodSecurity \"{standard}\": {string.Join(", ", found)}" : null;
}
