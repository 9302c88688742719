using System.CommandLine;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;

namespace Orchestrator.Cli.Commands.Administration;

/// <summary><c>orch cluster backup</c>: the cluster's state in one file, and the key to its Secrets in another.</summary>
static class BackupCommand
{
    public static Command Create(SharedOptions shared)
    {
        var file = new Argument<string>("file") { Description = "the output file; it must not exist" };
        var keyFile = new Option<string>("--key-file")
        {
            Description = "the key that encrypts the backup's Secrets, created if missing; FILE.key by default",
        };
        var includeKey = new Option<bool>("--include-key")
        {
            Description =
                "store the key in the backup: it restores on its own, and anyone who has it can read its Secrets",
        };
        var includeImages = new Option<bool>("--include-images")
        {
            Description = "also store the images of the cluster's registry; the backup is then as large as they are",
        };
        var command = new Command("backup", "Back up the cluster's state to a file, for `orchd server restore`.")
        {
            file,
            keyFile,
            includeKey,
            includeImages,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var (path, named) = (parsed.GetRequiredValue(file), parsed.GetValue(keyFile));
                if (File.Exists(path))
                    throw new CliException($"{path} already exists; choose another name");
                if (named is not null && parsed.GetValue(includeKey))
                    throw new CliException("give either --key-file or --include-key");
                if (
                    path.Length == 0
                    || named is ""
                    || (named is not null && Path.GetFullPath(named) == Path.GetFullPath(path))
                )
                    throw new CliException("the backup and its key need a file name each");
                var keys = parsed.GetValue(includeKey) ? null : new KeyFile(named ?? path + ".key");
                using var cluster = shared.Connect(parsed);
                await RunAsync(cluster, path, keys, parsed.GetValue(includeImages), token);
                return 0;
            }
        );
        return command;
    }

    /// <summary>Saves a backup, and prints what restoring it needs.</summary>
    /// <param name="includeImages">Null for a command without that option.</param>
    public static async Task RunAsync(
        ClusterConnection cluster,
        string path,
        KeyFile? keys,
        bool? includeImages,
        CancellationToken token
    )
    {
        var summary = await cluster.MaintainAsync(client =>
            SaveAsync(client, path, keys, includeImages == true, token)
        );
        Console.WriteLine(
            $"{path}: revision {summary.Revision}, {summary.Objects} objects, sha256 {Convert.ToHexStringLower(summary.Sha256.Span)}"
        );
        if (summary.Images > 0)
            await Console.Error.WriteLineAsync(
                summary.ImagesIncluded ? $"Images included: {summary.Images}."
                : includeImages is null ? $"Images not included: {summary.Images}."
                : $"Images not included: {summary.Images}; pass --include-images to back them up too."
            );
        await Console.Error.WriteLineAsync(
            !summary.Encrypted
                ? "Warning: the Secrets in this backup are not encrypted, because the cluster does not encrypt until all servers run. Restoring needs only this file."
            : keys is null
                ? "Restoring needs only this file. It includes its key, so anyone who has it can read its Secrets."
            : $"Restoring needs two files: this backup and the key to its Secrets, {keys.Path}. Keep both, in separate places.\n"
                + $"  orchd server restore {path} --key-file {keys.Path}"
        );
    }

    static async Task<BackupSummary> SaveAsync(
        Maintenance.MaintenanceClient client,
        string path,
        KeyFile? keys,
        bool includeImages,
        CancellationToken token
    )
    {
        var key = keys?.Keys is [.., var last] ? last : EncryptionKey.Generate();
        var request = new BackupRequest
        {
            Key = keys is null ? ByteString.Empty : ByteString.CopyFrom(key.Bytes),
            IncludeImages = includeImages,
        };
        var partial = path + ".partial";
        try
        {
            using var call = client.Backup(request, cancellationToken: token);
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            using var progress = ProgressDisplay.OnConsole();
            using var bar = progress.Start(path, totalBytes: null);
            BackupSummary? summary = null;
            File.Delete(partial);
            await using (var saved = FileModes.CreateNew(partial, DurableFile.OwnerOnly))
            {
                await foreach (var part in call.ResponseStream.ReadAllAsync(token))
                {
                    summary = part.Summary ?? summary;
                    hash.AppendData(part.Data.Span);
                    await saved.WriteAsync(part.Data.Memory, token);
                    bar.Advance(part.Data.Length);
                }
            }

            if (summary is null || !hash.GetHashAndReset().AsSpan().SequenceEqual(summary.Sha256.Span))
                throw new CliException("the backup was received incompletely; nothing was written");
            if (includeImages && !summary.ImagesIncluded)
                throw new CliException(
                    "the server is of a release without a registry; upgrade it, or omit --include-images"
                );
            // Before the backup gets its name. The file is read again, since another backup may have created it.
            if (summary.Encrypted && keys is not null)
                new KeyFile(keys.Path).Add([key]);
            DurableFile.Commit(partial, path, overwrite: false);
            return summary;
        }
        finally
        {
            File.Delete(partial);
        }
    }
}
