using System.Security.Cryptography;
using System.Text;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Sync;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>
/// Keeps what releases replace in a claim, and brings it back. The old content and the record of a change are on the
/// disk before the change, so an interrupted one can be undone too.
/// </summary>
/// <param name="release">The one that changes the claim now.</param>
sealed class ClaimHistory(ClaimFiles files, FileHistory stored, int release)
{
    const string HistoryName = "history.json",
        ContentsName = "replaced";

    /// <summary>Each file is a call of its own.</summary>
    const int ParallelReads = 8;

    FileHistory _history = stored;
    bool _isChanged;

    public static async Task<ClaimHistory> ReadAsync(ClaimFiles files, int release, CancellationToken token) =>
        new(files, await files.ReadAsync(HistoryName, ClaimJson.Default.FileHistory, token) ?? new([]), release);

    /// <summary>After the files are loaded, and before a release's changes are planned.</summary>
    public void Begin()
    {
        _history.Repair(files.Index, ClaimFiles.Versions(files.Remote));
        // The claim has outlived an application, whose numbers start again.
        if (_history.Newest > release)
            (_history, _isChanged) = (new([]), true);
    }

    /// <summary>Before these changes are made.</summary>
    public async Task KeepAsync(
        IReadOnlyList<string> remove,
        IReadOnlyList<ContainerFile> copy,
        CancellationToken token
    )
    {
        // Nothing is served yet, so there is nothing to go back to.
        if (remove.Count + copy.Count == 0 || files.Index.Count + files.Remote.Count == 0)
            return;
        var after = copy.ToDictionary(each => each.Path, each => each.Version);
        List<FileChange> changes =
        [
            .. remove
                .Union(after.Keys)
                .Select(path => new FileChange(release, path, Describe(path), after.GetValueOrDefault(path))),
        ];
        var known = _history.Changes.Where(each => each.Release == release).Select(each => each.Path);
        var replaced = changes.ExceptBy(known, each => each.Path).Where(HasContent).ToList();
        if (replaced.Count > 0)
            await WithContentsAsync(
                replaced,
                change => SlashPath.Join(files.Top, change.Path),
                spool =>
                    files.Pod.WriteAsync(
                        new() { Path = files.Aside(ContentsName), Flush = true },
                        replaced
                            .Select(change => new ContainerFile
                            {
                                Path = NameOf(change),
                                Mode = ContainerFile.FileType | 0b110_000_000,
                                Size = files.Remote[change.Path].Size,
                                ModifiedNanoseconds = files.Remote[change.Path].ModifiedNanoseconds,
                            })
                            .Prepend(new() { Mode = ContainerFile.DirectoryType | 0b111_000_000 }),
                        file => File.OpenRead(Path.Join(spool, file.Path)),
                        null,
                        token
                    ),
                token
            );
        (_history, _isChanged) = (_history.With(changes), true);
        await files.WriteAsync(HistoryName, _history, ClaimJson.Default.FileHistory, token);
    }

    /// <summary>After the index is saved: deletes what no kept release needs.</summary>
    public async Task TrimAsync(CancellationToken token)
    {
        if (!_isChanged)
            return;
        _history = _history.Trimmed(files.Index);
        await files.WriteAsync(HistoryName, _history, ClaimJson.Default.FileHistory, token);
        var path = files.Aside(ContentsName);
        var unused = (await files.Pod.ListAsync(new() { Path = path, Recursive = true }, token))
            .Select(each => each.Path)
            .Except(_history.Changes.Select(NameOf).Append(""))
            .Select(name => new ContainerFile { Path = name })
            .ToList();
        if (unused.Count > 0)
            await files.Pod.WriteAsync(new() { Path = path }, unused, _ => Stream.Null, null, token);
    }

    /// <summary>Undoes what was copied after an earlier release, which is a change that can be undone too.</summary>
    public async Task RestoreAsync(int earlier, CancellationToken token)
    {
        if (earlier < _history.Oldest)
            files.Warn([""], $"goes back only to release {_history.Oldest}, the oldest whose files are kept");
        if (_history.After(earlier) is not { Count: > 0 } undone)
            return;
        if (_history.Newest > release)
            throw new CliException(
                $"release {_history.Newest} has changed {files.Claim.Key} meanwhile, so its files stay"
            );
        await files.LoadAsync(token);
        Begin();
        var (plan, wanted) = _history.PlanBack(earlier, files.Index, ClaimFiles.Versions(files.Remote));
        var sources = plan.Copy.Select(path => undone[path]).ToList();
        var copy = sources.ConvertAll(FileOf);
        await KeepAsync(plan.Remove, copy, token);
        var skipped = await WithContentsAsync(
            sources.FindAll(HasContent),
            change => files.Aside($"{ContentsName}/{NameOf(change)}"),
            spool =>
                files.ChangeAsync(
                    plan.Remove,
                    copy,
                    file => File.OpenRead(Path.Join(spool, NameOf(undone[file.Path]))),
                    token
                ),
            token
        );
        files.Warn([.. plan.Conflicts, .. skipped], "does not go back, because a service has changed it");
        await files.SaveIndexAsync(
            wanted.ToDictionary(each => each.Key, each => each.Value.Version),
            path => wanted[path],
            token
        );
        await TrimAsync(token);
    }

    static bool HasContent(FileChange change) =>
        (change.Before?.Mode & ContainerFile.TypeMask) == ContainerFile.FileType;

    static string NameOf(FileChange change) =>
        $"{change.Release}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(change.Path)))[..32]}";

    static ContainerFile FileOf(FileChange change) =>
        change.Before is { } kept
            ? new()
            {
                Path = change.Path,
                Mode = kept.Mode,
                Uid = kept.Uid,
                Gid = kept.Gid,
                Size = HasContent(change) ? kept.Size : 0,
                ModifiedNanoseconds = kept.ModifiedNanoseconds,
                LinkTarget = kept.LinkTarget,
            }
            : throw new System.Diagnostics.UnreachableException();

    KeptFile? Describe(string path) =>
        files.Remote.GetValueOrDefault(path) is { } file
            ? new(
                files.Index.GetValueOrDefault(path) ?? new(file.Version, "", ""),
                file.Mode,
                file.Uid,
                file.Gid,
                file.Size,
                file.ModifiedNanoseconds,
                file.LinkTarget
            )
            : null;

    /// <summary>Fetches the content from before each change into a temporary directory.</summary>
    async Task<T> WithContentsAsync<T>(
        List<FileChange> changes,
        Func<FileChange, string> sourceOf,
        Func<string, Task<T>> use,
        CancellationToken token
    )
    {
        var spool = Directory.CreateTempSubdirectory("orch-files-");
        try
        {
            ParallelOptions options = new() { MaxDegreeOfParallelism = ParallelReads, CancellationToken = token };
            await Parallel.ForEachAsync(changes, options, FetchAsync);
            return await use(spool.FullName);
        }
        finally
        {
            spool.Delete(recursive: true);
        }

        async ValueTask FetchAsync(FileChange change, CancellationToken cancel)
        {
            await using var content = File.Create(Path.Join(spool.FullName, NameOf(change)));
            ReadFiles request = new() { Path = sourceOf(change), Content = true };
            string? version = null;
            await files.Pod.CallAsync(
                new() { Read = request },
                null,
                reply =>
                {
                    version ??= reply.File?.Version;
                    return content.WriteAsync(reply.Stdout.Memory, cancel).AsTask();
                },
                cancel
            );
            if (version != change.Before?.Synced.Version || content.Length != change.Before?.Size)
                throw new CliException($"{request.Path.TrimStart('/')} changed while it was read; try again");
        }
    }
}
