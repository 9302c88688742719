namespace Orchestrator.NodeAgent.Runtimes;

/// <summary>
/// The runtime can't run a command now. It is no <see cref="IOException"/>, so a probe or hook is retried and does not
/// count as failed.
/// </summary>
sealed class RuntimeUnavailableException(Exception cause) : Exception(cause.Message, cause);
