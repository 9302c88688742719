namespace Orchestrator.NodeAgent.Containers;

/// <summary>
/// A pod's shim refused an operation, or could not be spoken with. The message is for the pod's status.
/// </summary>
sealed class ShimException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>True when a container's program is not there or can't be executed. Runtimes tell that by these words alone, and engines go by them.</summary>
    public bool IsOfProgram => Message.Contains("exec: \"", StringComparison.Ordinal);

    /// <summary>The runtime tried to set up the container and failed, as at a mount or the working directory.</summary>
    public bool IsCreateFailure { get; init; }
}
