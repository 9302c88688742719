namespace Orchestrator.NodeAgent.Builds;

/// <summary>Why a build can't go on, for the user who started it.</summary>
sealed class BuildException(string message) : IOException(message);
