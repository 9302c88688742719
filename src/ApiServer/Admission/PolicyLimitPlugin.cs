using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Admission;

/// <summary>Keeps the NetworkPolicies of a namespace within its share of the nodes' packet filter.</summary>
sealed class PolicyLimitPlugin : IAdmissionPlugin
{
    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (PolicyOf(write) is not { } policy)
            return write;
        if (RoutedPorts.Of(policy).Count != policy.Metadata.Annotations.ListAt(RoutedPorts.Annotation).Length)
            draft.Problems.Add(
                new(write.Index, $"metadata.annotations.{RoutedPorts.Annotation}", "must list ports")
                {
                    Key = policy.Key,
                }
            );

        // Once for each namespace of a request.
        var written = draft
            .Steps.Select(PolicyOf)
            .OfType<NetworkPolicy>()
            .Where(each => each.Namespace == policy.Namespace);
        if (written.FirstOrDefault() is { } first && first.Key != policy.Key)
            return write;
        var stored = draft.State.In<NetworkPolicy>(NetworkPolicy.KindName, policy.Namespace).ToList();
        var after = PolicyLimit.Exceeding(written.Prepend(policy).UnionBy(stored, each => each.Key));
        if (
            after
                .ExceptBy(PolicyLimit.Exceeding(stored).Keys, each => each.Key)
                .Any(each => each.Value == PolicyLimit.NamespaceProblem)
        )
            draft.Problems.Add(
                new(write.Index, "spec", PolicyLimit.NamespaceProblem, ProblemKind.Forbidden) { Key = policy.Key }
            );
        return write;
    }

    static NetworkPolicy? PolicyOf(WriteStep write) =>
        write.Operation is Create or Update ? write.Resource as NetworkPolicy : null;
}
