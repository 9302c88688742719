using System.Text.Json.Nodes;
using Orchestrator.Compose.Files;
using Orchestrator.Compose.Loading;

namespace Orchestrator.Compose.Conversion;

/// <summary>
/// Decides what a bind mount is on a cluster, whose nodes don't have the project: a path of the node, a claim for data,
/// or a copy of project files.
/// </summary>
static class BindMounts
{
    /// <summary>They only keep an empty directory in Git.</summary>
    static readonly string[] Placeholders = [".gitkeep", ".keep", ".gitignore"];

    public static void Convert(PodDraft pod, Setting mount, Setting source, bool readOnly, string? subPath = null)
    {
        var (files, project) = (pod.Project.Files, pod.Project.Project);
        var path = files.Absolute(Path.Join(source.Text, subPath), project.Directory);
        var isAbsolute =
            source.Node?.Tag == Schema.AbsoluteTag || (source.Name == "device" && source.Text is ['/', ..]);
        var create = mount["bind"]["create_host_path"];

        files.Guard(mount.Place, mount.Path, () =>
        {
            if (isAbsolute && !files.IsInProject(path))
            {
                OfNode(pod, mount, path, readOnly);
                return;
            }

            var relative = Path.GetRelativePath(project.Directory, path);
            var claim = $"bind.{ComposeNames.ObjectName(relative)}-{ComposeNames.Hash(relative)}";
            var entry = files.Stat(path);
            // Once it holds data it stays a claim, whatever comes to be in the project.
            if (
                pod.Project.Target.Cluster?.Claims.Contains(claim) == true
                || entry is null
                || IsEmptyDirectory(files, path, entry)
            )
                Data(pod, mount, path, claim, readOnly, entry, create);
            else if (files.Check(path, mount.Place, mount.Path))
                ProjectCopies.Mount(pod, mount, files.Reader.RealPath(path), entry, readOnly);
        });
    }

    static bool IsEmptyDirectory(ProjectFiles files, string path, FileEntry entry) =>
        entry.Kind == FileKind.Directory
        && files.IsInProject(path)
        && files.Reader.List(path).All(Placeholders.Contains);

    static void Data(
        PodDraft pod,
        Setting mount,
        string path,
        string claim,
        bool readOnly,
        FileEntry? entry,
        Setting create
    )
    {
        var shown = pod.Project.Files.Display(path);
        if (entry is null && create.IsFalse)
        {
            mount.Error($"{shown} does not exist");
            return;
        }

        var state =
            entry is null ? "does not exist"
            : IsEmptyDirectory(pod.Project.Files, path, entry) ? "is empty"
            : "is not copied";
        var instead = pod.Service.IsGlobal
            ? "a directory that ends with its pod"
            : $"the volume {claim} in the cluster";
        mount.Warn($"{shown} {state}, so the service gets {instead}");
        if (pod.Service.IsGlobal)
            pod.Mount(mount, Volumes.TargetOf(mount), ("emptyDir", []), readOnly);
        else
            Volumes.Claim(pod, mount, claim, mount, path, readOnly);
    }

    static void OfNode(PodDraft pod, Setting mount, string path, bool readOnly)
    {
        var propagation = mount["bind"]["propagation"];
        if (Path.GetFileName(path) == "docker.sock")
        {
            mount.Warn("is not mounted: the nodes run no Docker daemon");
            return;
        }

        if (path is not ("/etc/localtime" or "/etc/timezone"))
            mount.Warn($"{path} is outside the project, so it is that path of whichever node runs the service");
        // Without a type, anything that is there will do, and else a directory is made, as in Docker.
        pod.Mount(mount, Volumes.TargetOf(mount), ("hostPath", new JsonObject { ["path"] = path }), readOnly);
        if (propagation.Text is "shared" or "rshared" && pod.Source["privileged"].IsTrue)
            pod.SetPropagation("Bidirectional");
        else if (propagation.Text is "shared" or "rshared" or "slave" or "rslave")
            pod.SetPropagation("HostToContainer");
        if (propagation.Text is "shared" or "rshared" && !pod.Source["privileged"].IsTrue)
            propagation.Warn("mounts of the container reach the node only with privileged: true");
    }
}
