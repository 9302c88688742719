using Orchestrator.Dockerfiles.Paths;

namespace Orchestrator.NodeAgent.Builds.Files;

/// <summary>
/// Files that a step reads. Links are resolved here, as if the tree were the root, so that none leads out of it.
/// </summary>
abstract class FileTree
{
    /// <summary>As in the kernel (path_resolution(7)).</summary>
    const int MaxLinks = 40;

    /// <summary>Null if nothing is there. No link is followed, so the path's parents must be resolved.</summary>
    public abstract FileEntry? Find(string path);

    /// <summary>In ordinal order.</summary>
    public abstract IEnumerable<FileEntry> List(string directory);

    /// <summary>The SHA-256 of a regular file.</summary>
    public abstract byte[] HashOf(FileEntry file);

    /// <summary>Where a regular file's content is on this machine.</summary>
    public abstract string ContentOf(FileEntry file);

    /// <summary>Announces that everything below these directories will be listed.</summary>
    public virtual void PrepareWalk(IEnumerable<string> directories) { }

    /// <summary>Must precede <see cref="HashOf"/>.</summary>
    public virtual void PrepareHashes(IEnumerable<FileEntry> files) { }

    /// <summary>Must precede <see cref="ContentOf"/>.</summary>
    public virtual void PrepareContents(IEnumerable<FileEntry> files) { }

    /// <summary>The path without links. Its last names need not exist.</summary>
    public string Resolve(string path)
    {
        Stack<string> ahead = new(Enumerable.Reverse(path.Split('/')));
        var resolved = "";
        for (var links = 0; ahead.TryPop(out var name); )
        {
            if (name is "" or ".")
                continue;
            var next = name == ".." ? PosixPath.Parent(resolved) : PosixPath.Join(resolved, name);
            if (Find(next) is not { Type: FileType.Link, LinkTarget: var target })
            {
                resolved = next;
                continue;
            }

            if (++links > MaxLinks)
                throw new BuildException($"/{path} has a loop of symbolic links");
            if (target.StartsWith('/'))
                resolved = "";
            foreach (var part in Enumerable.Reverse(target.Split('/')))
                ahead.Push(part);
        }

        return resolved;
    }

    /// <summary>Everything below a directory, parents first, with paths relative to it.</summary>
    /// <param name="enters">Whether to look into a directory, by its relative path.</param>
    public IEnumerable<(string Relative, FileEntry Entry)> Walk(string directory, Func<string, bool>? enters = null)
    {
        Stack<FileEntry> ahead = new(List(directory).Reverse());
        while (ahead.TryPop(out var entry))
        {
            var relative = directory.Length == 0 ? entry.Path : entry.Path[(directory.Length + 1)..];
            yield return (relative, entry);
            if (!entry.IsDirectory || enters?.Invoke(relative) == false)
                continue;
            foreach (var child in List(entry.Path).Reverse())
                ahead.Push(child);
        }
    }
}
