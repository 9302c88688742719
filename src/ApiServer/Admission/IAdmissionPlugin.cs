namespace Orchestrator.ApiServer.Admission;

/// <summary>
/// A built-in admission rule without effects. It sees every step of a user's request. It rejects one by adding to
/// <see cref="Draft.Problems"/> or by throwing an <c>ApiException</c>.
/// </summary>
public interface IAdmissionPlugin
{
    /// <summary>Must be idempotent.</summary>
    WriteStep Mutate(Draft draft, WriteStep write) => write;

    /// <summary>Sees the final object, and may add warnings and preconditions to the step.</summary>
    WriteStep Validate(Draft draft, WriteStep write) => write;
}
