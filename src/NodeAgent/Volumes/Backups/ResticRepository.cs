using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>
/// A namespace's restic repository. A snapshot's host is the claim, its one directory is <c>/data</c>, and its tags say
/// how to create the claim again.
/// </summary>
sealed class ResticRepository(BackupRepository repository, string scratch, TimeProvider clock)
{
    const int ShortIdLength = 8;
    const int LockRetries = 12;

    /// <summary>Marks our snapshots, so that others in the repository are neither listed nor removed.</summary>
    const string OwnTag = "orchestrator";

    static readonly TimeSpan LockRetryDelay = TimeSpan.FromSeconds(5);
    static readonly Version SparseSince = new(0, 15);

    readonly Restic _restic = new(repository, scratch);

    /// <summary>Creates the repository if there is none, and removes the locks of processes that have died.</summary>
    public async Task PrepareAsync(CancellationToken cancel)
    {
        RequireRoot();
        try
        {
            await _restic.RunAsync(["unlock"], cancel);
        }
        catch (ResticException failure) when (failure.IsMissingRepository)
        {
            await _restic.RunAsync(["init"], cancel);
        }
    }

    /// <summary>Oldest first.</summary>
    public async Task<IReadOnlyList<BackupSnapshot>> ListAsync(CancellationToken cancel)
    {
        RequireRoot();
        try
        {
            var json = await OutputAsync(["snapshots", "--no-lock", "--json", "--tag", OwnTag], cancel);
            var all = JsonNode.Parse(json)?.AsArray().OfType<JsonNode>() ?? [];
            return [.. all.OrderBy(TimeOf).Select(SnapshotOf)];
        }
        catch (ResticException failure) when (failure.IsMissingRepository)
        {
            return [];
        }
    }

    /// <param name="parent">Holds the directory <c>data</c>.</param>
    /// <returns>The snapshot's id.</returns>
    public async Task<string> BackUpAsync(
        string parent,
        BackupSnapshot snapshot,
        Func<long, Task> onProgress,
        CancellationToken cancel
    )
    {
        string? id = null;
        try
        {
            // --force: the copy has new inodes, and equal times and sizes do not prove equal content.
            await WithLockAsync(
                [
                    "backup",
                    "--json",
                    "--force",
                    "--host",
                    snapshot.Claim,
                    "--tag",
                    TagsOf(snapshot),
                    VolumeDirectories.DataName,
                ],
                cancel,
                line =>
                {
                    var message = line.StartsWith('{') ? JsonNode.Parse(line) : null;
                    id ??= (string?)message?["snapshot_id"];
                    return (long?)message?["bytes_done"] is { } bytes ? onProgress(bytes) : Task.CompletedTask;
                },
                parent
            );
            return id?[..ShortIdLength] ?? throw new IOException("restic backup did not name its snapshot");
        }
        catch (ResticException) when (id is not null)
        {
            // restic also saves a snapshot that lacks the files it could not read.
            await WithLockAsync(["forget", id], cancel);
            throw;
        }
    }

    /// <summary>Removes the snapshots of this claim and schedule that the retention does not keep.</summary>
    public Task ForgetAsync(
        BackupSnapshot like,
        IEnumerable<KeyValuePair<string, int>> keep,
        CancellationToken cancel
    ) =>
        WithLockAsync(
            [
                "forget",
                "--prune",
                "--group-by=host",
                $"--host={like.Claim}",
                $"--tag={OwnTag},schedule={like.Schedule}",
                .. keep.Select(rule => $"--keep-{rule.Key}={rule.Value}"),
            ],
            cancel
        );

    /// <summary>Older versions of restic fill holes with zeros.</summary>
    public async Task<bool> RestoresHolesAsync(CancellationToken cancel) =>
        (await OutputAsync(["version"], cancel)).Split(' ', '-') is [_, var text, ..]
        && Version.TryParse(text, out var version)
        && version >= SparseSince;

    /// <param name="parent">Gets the directory <c>data</c>.</param>
    public Task RestoreAsync(string id, string parent, bool sparse, CancellationToken cancel) =>
        WithLockAsync(
            ["restore", "--verify", .. sparse ? (string[])["--sparse"] : [], "--target", parent, "--", id],
            cancel
        );

    // It is never created: it may be a network mount that is missing.
    void RequireRoot()
    {
        if (repository.Root.StartsWith('/') && !Directory.Exists(repository.Root))
            throw new IOException($"the backup directory {repository.Root} does not exist; create or mount it");
    }

    async Task WithLockAsync(
        string[] arguments,
        CancellationToken cancel,
        Func<string, Task>? onLine = null,
        string? directory = null
    )
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                await _restic.RunAsync(arguments, cancel, onLine, directory);
                return;
            }
            catch (ResticException failure) when (failure.IsLocked && attempt < LockRetries)
            {
                await Task.Delay(LockRetryDelay, clock, cancel);
                await _restic.RunAsync(["unlock"], cancel); // only stale locks
            }
        }
    }

    async Task<string> OutputAsync(string[] arguments, CancellationToken cancel)
    {
        using StringWriter output = new();
        await _restic.RunAsync(arguments, cancel, output.WriteLineAsync);
        return output.ToString();
    }

    static string TagsOf(BackupSnapshot snapshot) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{OwnTag},schedule={snapshot.Schedule},instant={snapshot.UnixSeconds},bytes={snapshot.Bytes},"
                + $"apparent={snapshot.ApparentBytes},request={snapshot.RequestedBytes},"
                + $"class={Uri.EscapeDataString(snapshot.StorageClass)},modes={string.Join('+', snapshot.AccessModes)}"
        );

    static DateTimeOffset TimeOf(JsonNode snapshot) =>
        DateTimeOffset.Parse((string?)snapshot["time"] ?? "", CultureInfo.InvariantCulture);

    static BackupSnapshot SnapshotOf(JsonNode snapshot)
    {
        var tags = (snapshot["tags"]?.AsArray().GetValues<string>() ?? [])
            .Select(tag => tag.Split('=', 2))
            .ToLookup(parts => parts[0], parts => parts[^1]);
        return new BackupSnapshot
        {
            Id = (string?)snapshot["id"] ?? "",
            Claim = (string?)snapshot["hostname"] ?? "",
            UnixSeconds = Number("instant"),
            Bytes = Number("bytes"),
            ApparentBytes = Number("apparent"),
            RequestedBytes = Number("request"),
            Schedule = Text("schedule"),
            StorageClass = Uri.UnescapeDataString(Text("class")),
            AccessModes = { Text("modes").Split('+', StringSplitOptions.RemoveEmptyEntries) },
        };

        string Text(string name) => tags[name].FirstOrDefault() ?? "";

        long Number(string name) => long.TryParse(Text(name), NumberStyles.None, null, out var number) ? number : 0;
    }
}
