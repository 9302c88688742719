using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Values;

namespace Orchestrator.Cli.Commands.Nodes.Volumes;

/// <summary><c>orch volume backups</c>: the snapshots in the repository itself, also those of another cluster.</summary>
static class BackupsCommand
{
    const int ShortIdLength = 8;

    public static Command Create(SharedOptions shared)
    {
        var (claim, location) = (VolumeCommand.Claim("only the backups of this claim"), VolumeCommand.Location());
        claim.Arity = ArgumentArity.ZeroOrOne;
        var node = new Option<string>("--node")
        {
            Description = "the node that reads the repository, if its directory is not shared",
        };
        var output = new Option<string>("--output", "-o") { Description = "json" };
        output.AcceptOnlyFromAmong("json");
        var command = new Command("backups", "List the backups of a namespace's claims, oldest first.")
        {
            claim,
            location,
            node,
            output,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                var (@namespace, name) = (shared.Namespace(parsed), VolumeCommand.ClaimName(parsed.GetValue(claim)));
                var listing = await ListAsync(
                    cluster,
                    @namespace,
                    parsed.GetValue(location),
                    name,
                    parsed.GetValue(node),
                    token
                );
                var (snapshots, own) = (listing.Snapshots, listing.Incarnation);
                if (parsed.GetValue(output) is not null)
                    Console.WriteLine(Printer.Indent(new JsonArray([.. snapshots.Select(each => Json(each, own))])));
                else if (snapshots.Count == 0)
                    await Console.Error.WriteLineAsync($"No backups found in {@namespace} namespace.");
                else
                    Console.Write(
                        TextTable.Text(
                            ["SNAPSHOT", "CLAIM", "TIME", "SIZE", "SCHEDULE", "INCARNATION", "LIVE"],
                            [.. snapshots.Select(each => Row(each, own))],
                            true
                        )
                    );
                return 0;
            }
        );
        return command;
    }

    public static async Task<BackupSnapshots> ListAsync(
        ClusterConnection cluster,
        string @namespace,
        string? location,
        string claim,
        string? node,
        CancellationToken token
    )
    {
        ListBackupsRequest request = new()
        {
            Namespace = @namespace,
            Location = location ?? "",
            Claim = claim,
            Node = node ?? "",
        };
        return await cluster.AskVolumesAsync(client => client.ListBackupsAsync(request, cancellationToken: token));
    }

    static IReadOnlyList<string> Row(BackupSnapshot snapshot, string ownIncarnation) =>
        [
            string.Concat(snapshot.Id.Take(ShortIdLength)),
            snapshot.Claim,
            Times.Text(snapshot.UnixSeconds * 1000),
            ByteSize.Text(snapshot.Bytes),
            snapshot.Schedule is "" ? "<none>" : snapshot.Schedule,
            snapshot.Incarnation is ""
                ? "<unknown>"
                : $"{snapshot.Incarnation} ({(snapshot.Incarnation == ownIncarnation ? "this" : "other")})",
            snapshot.Live ? "yes" : "no",
        ];

    static JsonObject Json(BackupSnapshot snapshot, string ownIncarnation) =>
        new()
        {
            ["id"] = snapshot.Id,
            ["claim"] = snapshot.Claim,
            ["time"] = FormattableString.Invariant($"{DateTimeOffset.FromUnixTimeSeconds(snapshot.UnixSeconds):s}Z"),
            ["bytes"] = snapshot.Bytes,
            ["schedule"] = snapshot.Schedule,
            ["incarnation"] = snapshot.Incarnation,
            ["otherIncarnation"] = snapshot.Incarnation is not "" && snapshot.Incarnation != ownIncarnation,
            ["live"] = snapshot.Live,
        };
}
