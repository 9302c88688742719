using System.Globalization;
using System.Text.Json.Nodes;

namespace Orchestrator.Contracts.Backups;

/// <summary>Reads single files of a restic snapshot. It takes no lock, so it never writes to the repository.</summary>
public sealed class SnapshotFiles(BackupRepository repository, string snapshot, string scratch)
{
    readonly Restic _restic = new(repository, scratch);

    /// <summary>The entry at an absolute path, followed by its children. Empty if there is none.</summary>
    public async Task<List<BackupFile>> ListAsync(string path, int limit, CancellationToken cancel)
    {
        List<BackupFile> entries = [];
        await _restic.RunAsync(["ls", "--no-lock", "--json", "--", snapshot, path], cancel, Add);
        return entries;

        void Add(string line)
        {
            if (entries.Count == limit || !line.StartsWith('{') || JsonNode.Parse(line) is not { } node)
                return;
            if ((string?)node["path"] is { } found && $"{found}/".StartsWith($"{path}/", StringComparison.Ordinal))
                entries.Add(
                    new()
                    {
                        Path = found,
                        Type = $"{node["type"]}",
                        Bytes = (long?)node["size"] ?? 0,
                        ModifiedUnixSeconds = DateTimeOffset.TryParse(
                            (string?)node["mtime"],
                            CultureInfo.InvariantCulture,
                            out var time
                        )
                            ? time.ToUnixTimeSeconds()
                            : 0,
                    }
                );
        }
    }

    /// <param name="read">Reads the stream to its end. The content is complete only if this method succeeds.</param>
    public Task ReadAsync(string path, Func<Stream, CancellationToken, Task> read, CancellationToken cancel) =>
        _restic.RunAsync(["dump", "--no-lock", "--", snapshot, path], cancel, onOutput: read);
}
