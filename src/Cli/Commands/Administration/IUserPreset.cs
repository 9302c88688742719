using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Administration;

/// <summary>Chooses a new user's roles by options of its own.</summary>
interface IUserPreset
{
    IEnumerable<Option> Options { get; }

    /// <summary>Completes the request; false if none of its options was given.</summary>
    bool Apply(ParseResult parsed, AddUserRequest request);

    /// <param name="add">Sends the request.</param>
    Task<JoinReply> AddAsync(
        ParseResult parsed,
        ClusterConnection cluster,
        Func<Task<JoinReply>> add,
        CancellationToken token
    );
}
