using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Dockerfiles.Planning;
using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.NodeAgent.Images;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>Carries out COPY, ADD and WORKDIR.</summary>
sealed class CopySteps(BuildJob job)
{
    public CachedLayer Workdir(WorkdirStep step, Snapshot parent)
    {
        var key = CacheKey.Of(parent.Id, "WORKDIR", step.Path, step.User);
        return job.FindOrCreate(key, () => job.Change(parent, Create));

        void Create(DiskTree rootfs)
        {
            if (rootfs.Find(rootfs.Resolve(step.Path)) is not { IsDirectory: true })
                new TreeWriter(rootfs, OwnerOf(step.User, rootfs), null).EnsureDirectory(step.Path);
        }
    }

    public CachedLayer Copy(CopyStep step, Snapshot parent)
    {
        var readsParent = !step.Link || step.Chown?.Any(letter => letter is not (':' or (>= '0' and <= '9'))) == true;
        var definition = CacheKey.Of([readsParent ? parent.Id : "", .. step.Definition]);
        // If no input can have changed, the key is known without reading any.
        var quickKey = step.Inputs.Any(input =>
            input is CopyInput.Download { Checksum: null } || (input is CopyInput.Files && step.From is Source.Context)
        )
            ? null
            : CacheKey.Of(definition, "from", step.From is Source.Context ? "" : job.Snapshots[step.From].Id);
        if (quickKey is not null && job.Find(quickKey) is { } unchanged)
            return unchanged;
        using var source = step.From is Source.Context ? null : job.Workspace.Mount(job.Snapshots[step.From]);
        List<Selection> selections =
        [
            .. step.Inputs.SelectMany(input =>
                Select(step, input, (FileTree?)source?.Tree ?? job.TreeOf((Source.Context)step.From))
            ),
        ];
        if (selections.Count == 0)
            job.Channel.Note("no file matches");
        var key = CacheKey.Of(definition, "files", Selection.Fingerprint(selections));
        var layer = job.FindOrCreate(key, () => Write(step, selections, parent));
        if (quickKey is not null)
            job.Cache.SetKey(quickKey, layer, job.Workspace);
        return layer;
    }

    string Write(CopyStep step, List<Selection> selections, Snapshot parent)
    {
        Selection.FetchContents(selections);
        if (!step.Link)
            return job.Change(parent, rootfs => WriteTo(rootfs, OwnerOf(step.Chown, rootfs)));
        using var users = step.Chown is null ? null : job.Workspace.Mount(parent);
        var alone = job.Workspace.NewTree();
        WriteTo(alone, OwnerOf(step.Chown, users?.Tree ?? alone));
        return alone.Root;

        void WriteTo(DiskTree tree, (uint, uint)? owner) =>
            new FileCopy(new TreeWriter(tree, owner, step.Chmod), job.Options.ImageLimits, job.Cancel).Run(
                selections,
                step.Destination,
                step.IntoDirectory
            );
    }

    List<Selection> Select(CopyStep step, CopyInput input, FileTree source)
    {
        const string Content = "content";
        if (input is CopyInput.Files files)
            return Selection.Of(source, BuildJob.NameOf(step.From), files, step.Excluded);
        var tree = job.Workspace.NewTree();
        FileEntry entry = new(Content, FileType.Regular, 0b110_100_100);
        if (input is CopyInput.Inline inline)
        {
            File.WriteAllText(tree.FullPath(Content), inline.Content);
            return
            [
                new Selection(
                    tree,
                    entry with
                    {
                        ModifiedSeconds = tree.Find(Content)?.ModifiedSeconds ?? 0,
                    },
                    inline.Name,
                    []
                ),
            ];
        }

        var download = (CopyInput.Download)input;
        var modified = UrlDownload.RunAsync(download, tree.FullPath(Content), job).GetAwaiter().GetResult();
        var name = PosixPath.Name(PosixPath.Clean(Uri.UnescapeDataString(download.Url.AbsolutePath)));
        entry = entry with { Mode = 0b110_000_000, ModifiedSeconds = modified?.ToUnixTimeSeconds() ?? 0 };
        return [new Selection(tree, entry, name.Length > 0 ? name : "__unnamed__", []) { Unpacks = download.Unpacks }];
    }

    /// <summary>
    /// As in BuildKit, a user's number alone is also the group's, while a name has the group of /etc/passwd.
    /// </summary>
    static (uint Uid, uint Gid)? OwnerOf(string? text, DiskTree rootfs)
    {
        if (string.IsNullOrEmpty(text))
            return null;
        try
        {
            var user = ImageUser.Resolve(rootfs.Root, text.StartsWith(':') ? "0" + text : text.TrimEnd(':'));
            return (user.Uid, text.All(char.IsAsciiDigit) ? user.Uid : user.Gid);
        }
        catch (ImageException unknown)
        {
            throw new BuildException($"{text} can't own files of this image: {unknown.Message.Split(": ", 2)[^1]}");
        }
    }
}
