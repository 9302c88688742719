using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.ServiceAccounts;

namespace Orchestrator.ApiServer.ServiceAccounts;

/// <summary>A pod's ServiceAccount must exist, and its identity never changes.</summary>
sealed class AccountAdmission : IAdmissionPlugin
{
    const string Field = $"spec.{PodIdentity.AccountField}";

    /// <summary>Each is signed and sent to the node, whose session all of its pods share.</summary>
    const int MaxTokens = 32;

    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (write is not { Operation: Create or Update, Resource: { } resource } || SpecOf(resource) is not { } spec)
            return write;
        if (write.Operation is Update && draft.State.Find(resource.Key) is Pod live)
        {
            // A pod of an earlier release has no token, and lost the name that its manifest has.
            if (
                !spec.Tokens().SequenceEqual(live.Spec.Tokens())
                || (live.Spec.Tokens().Any() && spec.ServiceAccountName() != live.Spec.ServiceAccountName())
            )
                draft.Problems.Add(
                    new(
                        write.Index,
                        "spec",
                        ErrorCode.PodSpecChanged.With("the service account and tokens of a pod can't be changed")
                    )
                    {
                        Key = live.Key,
                    }
                );
            return write;
        }

        if (spec.Tokens().Count() > MaxTokens)
            draft.Problems.Add(
                new(write.Index, "spec", $"a pod projects at most {MaxTokens} service account tokens")
                {
                    Key = resource.Key,
                }
            );
        var pod = new Pod { Metadata = resource.Metadata, Spec = spec };
        if (
            !TokenMount.LacksAccount(draft.State, pod)
            || draft.Steps.Exists(step => step.Resource?.Key == pod.ServiceAccountKey())
        )
            return write;
        var missing = NotFound(spec);
        if (resource is Pod)
            draft.Problems.Add(new(write.Index, Field, missing, ProblemKind.Forbidden) { Key = resource.Key });
        return draft.Origin == Origin.Orch
            ? write with
            {
                Warnings = [.. write.Warnings, $"{PodIdentity.AccountField}: {missing}; its pods wait for it"],
            }
            : write;
    }

    public string? RejectControllerPod(ClusterState state, Pod pod) =>
        !pod.IsLegacy() && TokenMount.LacksAccount(state, pod) ? NotFound(pod.Spec) : null;

    static string NotFound(PodSpec spec) => $"serviceaccount \"{spec.ServiceAccountName()}\" not found";

    static PodSpec? SpecOf(Resource resource) =>
        resource is ControllerRevision ? null : WorkloadTraits.PodSpecOf(resource);
}
