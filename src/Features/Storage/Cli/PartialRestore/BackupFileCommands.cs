using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Commands.Nodes.Volumes;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Values;

namespace Orchestrator.Cli.Commands.Administration.PartialRestore;

/// <summary><c>orch cluster backups files</c> and <c>extract</c>: single files of a backed-up volume.</summary>
static class BackupFileCommands
{
    public static Command Files(SharedOptions shared) =>
        Reading(
            new("files", "List a directory of a volume in a backup."),
            shared,
            content: false,
            async (responses, _, _) =>
            {
                var rows = responses.Current.Entries.Select(each =>
                    (string[])
                        [
                            TerminalText.Line(each.Path),
                            each.Type,
                            ByteSize.Text(each.Bytes),
                            Times.Text(each.ModifiedUnixSeconds * 1000),
                        ]
                );
                Console.Write(TextTable.Text(["PATH", "TYPE", "SIZE", "MODIFIED"], [.. rows]));
                if (responses.Current.Truncated)
                    await Console.Error.WriteLineAsync(
                        $"warning: only the first {responses.Current.Entries.Count} entries are shown"
                    );
            }
        );

    public static Command Extract(SharedOptions shared)
    {
        Option<string> to = new("--to") { Description = "a new local file, or - for standard output", Required = true };
        return Reading(
            new("extract", "Get one file of a volume from a backup.") { to },
            shared,
            content: true,
            (responses, parsed, token) =>
                parsed.GetRequiredValue(to) is not "-" and var file
                    ? SaveAsync(responses, file, token)
                    : CopyAsync(responses, Console.OpenStandardOutput(), token)
        );
    }

    /// <param name="read">Gets the stream at its first response.</param>
    static Command Reading(
        Command command,
        SharedOptions shared,
        bool content,
        Func<IAsyncStreamReader<ReadVolumeResponse>, ParseResult, CancellationToken, Task> read
    )
    {
        BackupOptions options = new(shared);
        var claim = VolumeCommand.Claim("the claim that was backed up");
        Argument<string> path = new("path")
        {
            Description = "from the root of the volume",
            Arity = content ? ArgumentArity.ExactlyOne : ArgumentArity.ZeroOrOne,
        };
        command.Add(claim);
        command.Add(path);
        return options.WithAction(command, async (cluster, parsed, token) =>
        {
            ReadVolumeRequest request = new()
            {
                Snapshot = parsed.GetValue(options.Snapshot) ?? "",
                Namespace = shared.Namespace(parsed),
                Claim = VolumeCommand.ClaimName(parsed.GetValue(claim)),
                Path = parsed.GetValue(path) ?? "",
                Content = content,
            };
            // Another server is tried only until the first response, so nothing is written twice.
            using var call = await cluster.AskBackupContentsAsync(async client =>
            {
                var opened = client.ReadVolume(request, cancellationToken: token);
                return await opened.ResponseStream.MoveNext(token)
                    ? opened
                    : throw new CliException("the server sent no response");
            });
            await Console.Error.WriteLineAsync($"Backup {BackupOptions.Describe(call.ResponseStream.Current.Backup)}");
            await read(call.ResponseStream, parsed, token);
            return 0;
        });
    }

    // Only a complete file gets the name.
    static async Task SaveAsync(IAsyncStreamReader<ReadVolumeResponse> responses, string file, CancellationToken token)
    {
        if (file is "" || Path.Exists(file))
            throw new CliException($"--to needs the name of a new file, and \"{file}\" is not one");
        var partial = $"{file}.{Guid.NewGuid():N}.partial";
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = DurableFile.OwnerOnly;
        try
        {
            await CopyAsync(responses, new FileStream(partial, options), token);
            DurableFile.Commit(partial, file, overwrite: false);
        }
        finally
        {
            File.Delete(partial);
        }
    }

    static async Task CopyAsync(
        IAsyncStreamReader<ReadVolumeResponse> responses,
        Stream output,
        CancellationToken token
    )
    {
        await using (output)
            while (await responses.MoveNext(token))
                await output.WriteAsync(responses.Current.Data.Memory, token);
    }
}
