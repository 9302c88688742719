using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Admission;

/// <summary>
/// A built-in admission rule without effects. It sees every step of a user's request. It rejects one by adding to
/// <see cref="Draft.Problems"/> or by throwing an <c>ApiException</c>.
/// </summary>
public interface IAdmissionPlugin
{
    /// <summary>Runs before and after mutating webhooks, so it must be idempotent.</summary>
    WriteStep Mutate(Draft draft, WriteStep write) => write;

    /// <summary>Sees the final object, and may add warnings and preconditions to the step.</summary>
    WriteStep Validate(Draft draft, WriteStep write) => write;

    /// <summary>Why a controller may not create this pod, which mutating webhooks have seen; null if it may.</summary>
    string? RejectControllerPod(ClusterState state, Pod pod) => null;
}
