using Orchestrator.Cli.Native;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>A file or directory of this machine, to be sent to a container. No link is followed.</summary>
sealed class LocalTree(string root)
{
    public string Root => root;

    /// <summary>By relative path, parents first, without sockets, pipes and devices. Empty if there is nothing.</summary>
    public OrderedDictionary<string, ContainerFile> List(Func<string, bool>? excludes = null)
    {
        OrderedDictionary<string, ContainerFile> found = [];
        for (Stack<string> pending = new(Path.Exists(root) ? [""] : []); pending.TryPop(out var path); )
        {
            var source = SlashPath.Join(root, path);
            var status = FileStatus.Of(source);
            if (!(status.IsFile || status.IsDirectory || status.IsLink))
                continue;
            found[path] = new()
            {
                Path = path,
                Mode = status.Mode,
                Uid = status.Uid,
                Gid = status.Gid,
                Size = status.IsFile ? status.Size : 0,
                ModifiedNanoseconds = Math.Max(0, status.ModifiedNanoseconds),
                LinkTarget = status.IsLink ? SlashPath.FromLocal(new FileInfo(source).LinkTarget ?? "") : "",
            };
            foreach (var child in status.IsDirectory ? Directory.EnumerateFileSystemEntries(source) : [])
            {
                if (SlashPath.Join(path, Path.GetFileName(child)) is var below && excludes?.Invoke(below) != true)
                    pending.Push(below);
            }
        }

        return found;
    }

    public Stream Open(ContainerFile file) =>
        new FileStream(SlashPath.Join(root, file.Path), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
}
