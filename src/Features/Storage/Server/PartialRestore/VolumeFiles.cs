using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>Sends a directory's listing or a file's content from the snapshot of a volume.</summary>
static class VolumeFiles
{
    const string Root = "/data";

    /// <summary>A listing is one message.</summary>
    const int MaxEntries = 10_000;

    const int ChunkBytes = 64 << 10,
        MaxPathLength = 4096;

    /// <summary>The place in the snapshot of a path in the volume.</summary>
    public static string Locate(string path)
    {
        var names = path.Split('/').Where(name => name is not ("" or ".")).ToList();
        return names.Contains("..") || path.Contains('\0') || path.Length > MaxPathLength
            ? throw RpcErrors.Invalid("the path must lead from the root of the volume, without ..")
            : string.Join('/', names.Prepend(Root));
    }

    public static async Task SendAsync(
        SnapshotFiles files,
        BackupId backup,
        string path,
        bool content,
        IServerStreamWriter<ReadVolumeResponse> responses,
        CancellationToken token
    )
    {
        if (await files.ListAsync(path, MaxEntries + 2, token) is not [var own, .. var children])
            throw new RpcException(
                new(
                    StatusCode.NotFound,
                    $"the volume has no {path[Root.Length..]} in backup {backup.Snapshot}; choose an earlier one with --snapshot"
                )
            );
        if (content && own.Type != "file")
            throw RpcErrors.Invalid($"the path is a {own.Type}, and only a regular file can be extracted");
        var entries = own.Type == "dir" ? children : [own];
        await responses.WriteAsync(
            new()
            {
                Backup = backup,
                Entries =
                {
                    entries.Take(MaxEntries).Select(each => new BackupFile(each) { Path = each.Path[Root.Length..] }),
                },
                Truncated = entries.Count > MaxEntries,
            },
            token
        );
        if (content)
            await files.ReadAsync(path, CopyAsync, token);

        async Task CopyAsync(Stream stream, CancellationToken cancel)
        {
            var buffer = new byte[ChunkBytes];
            for (int read; (read = await stream.ReadAsync(buffer, cancel)) > 0; )
                await responses.WriteAsync(new() { Data = ByteString.CopyFrom(buffer, 0, read) }, cancel);
        }
    }
}
