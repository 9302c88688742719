using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>What probes, hooks and backups need of a runtime. Ids are those of <see cref="PodPlaces.IdOf"/>.</summary>
interface IContainerCommands
{
    /// <summary>Runs a command inside a container, with a limit on time and output.</summary>
    /// <exception cref="TimeoutException">It took longer.</exception>
    Task<ProgramResult> ExecAsync(string id, IReadOnlyList<string> command, TimeSpan timeout, CancellationToken cancel);

    /// <summary>A command line that takes <c>pause ID</c> and <c>resume ID</c>, and the container's ID for it.</summary>
    (IReadOnlyList<string> Command, string Id) FreezerOf(string id);
}
