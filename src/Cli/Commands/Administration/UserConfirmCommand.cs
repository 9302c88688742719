using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Administration;

/// <summary><c>orch user confirm</c>: admits users again after a restore of the cluster.</summary>
static class UserConfirmCommand
{
    public static Command Create(SharedOptions shared)
    {
        Argument<string[]> names = new("name")
        {
            Description = "users who should still have access",
            Arity = ArgumentArity.ZeroOrMore,
        };
        Option<bool> all = new("--all")
        {
            Description = "all users that are not revoked, also those of OIDC and those added after the backup",
        };
        Command command = new("confirm", "Admit users that a restore of the cluster has suspended.") { names, all };
        command.SetAction(
            async (parsed, token) =>
            {
                ConfirmUsersRequest request = new()
                {
                    Names = { parsed.GetValue(names) ?? [] },
                    All = parsed.GetValue(all),
                };
                if (request.All == (request.Names.Count > 0))
                    throw new CliException("either name users, or use --all");
                using var cluster = shared.Connect(parsed);
                var reply = await cluster.AskAccessAsync(client =>
                    client.ConfirmUsersAsync(request, cancellationToken: token).ResponseAsync
                );
                foreach (var name in reply.Names.Union(request.Names))
                    Console.WriteLine($"user {name} {(reply.Names.Contains(name) ? "confirmed" : "is not suspended")}");
                if (request.All)
                    Console.WriteLine("no user is suspended any more");
                return 0;
            }
        );
        return command;
    }
}
