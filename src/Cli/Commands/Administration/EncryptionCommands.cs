using System.CommandLine;
using System.Diagnostics;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Administration;

/// <summary><c>orch cluster encryption</c>, <c>rotate-key</c> and <c>purge-secret</c>.</summary>
static class EncryptionCommands
{
    const string Done = "encrypted";
    const string Erasing = "erasing old files";
    const string Behind = "catching up";

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Each server writes one snapshot, which takes seconds even for a large cluster.</summary>
    static readonly TimeSpan EraseTimeout = TimeSpan.FromMinutes(2);

    public static Command Status(SharedOptions shared)
    {
        var command = new Command(
            "encryption",
            "Show whether each server stores Secrets encrypted, and with which key."
        );
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                return Show(await ServersAsync(cluster, revision: 0, token)) ? 0 : 1;
            }
        );
        return command;
    }

    public static Command RotateKey(SharedOptions shared)
    {
        var command = new Command("rotate-key", "Encrypt all Secrets with a new key. All servers must be running.");
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                var reply = await cluster.MaintainAsync(client =>
                    client.RotateEncryptionKeyAsync(new(), cancellationToken: token).ResponseAsync
                );
                Console.WriteLine($"the new key is {reply.Key}");
                return await WaitForErasureAsync(cluster, reply.Revision, token);
            }
        );
        return command;
    }

    public static Command PurgeSecret(SharedOptions shared)
    {
        var name = new Argument<string>("name") { Description = "the Secret, which may be deleted already" };
        var command = new Command(
            "purge-secret",
            "Erase a Secret's past values from the history, all servers' files and later backups. Its present value stays."
        )
        {
            name,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var word = parsed.GetRequiredValue(name);
                var request = new PurgeSecretRequest
                {
                    Namespace = shared.Namespace(parsed),
                    Name = word.Split('/') is ["secret" or "secrets", var bare] ? bare : word,
                };
                using var cluster = shared.Connect(parsed);
                var reply = await cluster.MaintainAsync(client =>
                    client.PurgeSecretAsync(request, cancellationToken: token).ResponseAsync
                );
                Console.WriteLine(
                    $"secret/{request.Name}: {reply.Versions} past {(reply.Versions == 1 ? "version" : "versions")} purged"
                );
                if (reply.Versions == 0)
                    await Console.Error.WriteLineAsync(
                        $"Warning: the history has no past values of it in namespace {request.Namespace}; check the name"
                    );
                return await WaitForErasureAsync(cluster, reply.Revision, token);
            }
        );
        return command;
    }

    static async Task<int> WaitForErasureAsync(ClusterConnection cluster, long revision, CancellationToken token)
    {
        var waiting = Stopwatch.StartNew();
        var servers = await ServersAsync(cluster, revision, token);
        while (servers.Any(server => server.State is Erasing or Behind) && waiting.Elapsed < EraseTimeout)
        {
            await Task.Delay(PollInterval, token);
            servers = await ServersAsync(cluster, revision, token);
        }

        return Show(servers)
            ? 0
            : throw new CliException(
                "the change is committed, but not every server has confirmed erasing its old files. Each does once it runs and votes; check with `orch cluster encryption`"
            );
    }

    static async Task<Server[]> ServersAsync(ClusterConnection cluster, long revision, CancellationToken token)
    {
        var list = await cluster.MaintainAsync(client =>
            client.ListMembersAsync(new(), cancellationToken: token).ResponseAsync
        );
        return await Task.WhenAll(
            list.Members.Select(async member =>
            {
                var status = await ClusterCommand.StatusOfAsync(cluster, member, token);
                var state = status switch
                {
                    null => "unreachable",
                    { Role: MemberRole.Learner } => "learner: keeps the data that it joined with",
                    _ when status.Revision < revision => Behind,
                    { EncryptionKey: "" } => "not encrypted until all servers run",
                    { HasObsoleteFiles: true } => Erasing,
                    _ => Done,
                };
                return new Server(ClusterCommand.NameOf(member), status?.EncryptionKey ?? "", state);
            })
        );
    }

    /// <returns>Whether all are done.</returns>
    static bool Show(Server[] servers)
    {
        Console.Write(
            TextTable.Text(
                ["NAME", "KEY", "SECRETS"],
                [.. servers.Select(server => (string[])[server.Name, server.Key, server.State])]
            )
        );
        return servers.All(server => server.State == Done);
    }

    sealed record Server(string Name, string Key, string State);
}
