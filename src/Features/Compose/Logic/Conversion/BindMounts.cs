using System.Text.Json.Nodes;
using Orchestrator.Compose.Files;
using Orchestrator.Compose.Loading;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Compose.Conversion;

/// <summary>
/// Decides what a bind mount is: the path itself on the node that has the project, a claim that the files are brought
/// to, or a copy of files that nobody writes to.
/// </summary>
sealed class BindMounts(PodDraft pod, Setting mount, string path, bool readOnly, bool isInHome)
{
    readonly string _target = Volumes.TargetOf(mount);

    ProjectFiles Files => pod.Project.Files;

    BindLayout Layout => pod.Project.Binds;

    bool HasOneNode => pod.Project.Target.Cluster?.Nodes.Count == 1;

    string Shown => Files.Display(path);

    public static void Convert(PodDraft pod, Setting mount, Setting source, bool readOnly, string? subPath = null)
    {
        var files = pod.Project.Files;
        var path = files.Absolute(SlashPath.Join(source.Text, subPath), pod.Project.Project.Directory);
        var isAbsolute =
            source.Node?.Tag == Schema.AbsoluteTag || (source.Name == "device" && source.Text is ['/', ..]);
        var mustExist = mount["bind"]["create_host_path"].IsFalse;
        BindMounts bind = new(
            pod,
            mount,
            path,
            readOnly,
            source.Node?.Tag == Schema.HomeTag || source.Text is ['~', ..]
        );
        pod.HasBinds |= !BindLayout.IsOnEveryNode(path);
        files.Guard(mount.Place, mount.Path, () =>
        {
            if (isAbsolute && !files.IsInProject(path))
                bind.OfNode();
            else if (mustExist && files.Stat(path) is null)
                mount.Error($"{bind.Shown} does not exist");
            else if (pod.Project.Target.IsForBuild)
                bind.ForBuild();
            else if (pod.Project.Target.Cluster is null || pod.Service.IsLegacy)
                bind.WithoutSync();
            else
                bind.OfProject();
        });
    }

    void OfProject()
    {
        if (pod.Service.IsGlobal && !Layout.IsSingleNode)
        {
            OnEveryNode();
            return;
        }

        var (isWritten, claim) = (Layout.IsWritten(path), Layout.ClaimOf(path));
        if (claim is not null && (isWritten || claim.IsBare || IsEmpty(path) || IsLarge()))
            InClaim(claim, path, _target);
        else if (
            Layout.Home is { } home
            && (isWritten || (home.IsHere && (Layout.IsSingleNode || Layout.IsAtHome(pod.Service) || IsLarge())))
        )
            AtHome(home, isWritten);
        else if (isWritten || IsLarge())
            InClaim(Layout.NewClaim(path), path, _target);
        else
        {
            if (claim is not null)
                mount.Warn(
                    $"shows the project's files; what was written to {Shown} earlier stays in the claim {claim.Name}"
                );
            Copy(isReadOnly: true);
            return;
        }

        foreach (var inner in Layout.ClaimsBelow(path))
        {
            var target = SlashPath.GetFullPath(
                SlashPath.Join(_target, SlashPath.GetRelativePath(path, inner.Path)),
                "/"
            );
            if (pod.Source["volumes"].Items.All(other => SlashPath.GetFullPath(Volumes.TargetOf(other), "/") != target))
                InClaim(inner, inner.Path, target);
        }
    }

    void AtHome(ProjectHome home, bool isWritten)
    {
        var there = Layout.AtHome(home, path);
        if (!home.IsHere)
            mount.Warn($"stays {there} of node {home.Node}, where the project was started; change its files there");
        pod.HasData |= !readOnly;
        pod.IsAtHome = true;
        pod.HasDataAtHome |= isWritten;
        HostPath(there);
        pod.Locate(_target, $"{there} on node {home.Node}");
    }

    void InClaim(BindClaim claim, string source, string target)
    {
        var part = source == claim.Path ? null : SlashPath.GetRelativePath(claim.Path, source);
        var inside = SlashPath.Join(claim.SubPath, part);
        var metadata = Volumes.AddClaim(pod, claim.Name, mount, claim.Key, (BindClaim.PathAnnotation, claim.Key));
        if (claim.IsBare && Layout.HomePathOf(claim.Path) is { } fromHome)
            metadata["annotations"]?[BindClaim.HomePathAnnotation] = fromHome;
        Volumes.MountClaim(pod, mount, target, claim.Name, readOnly, inside.Length > 0 ? inside : null);
        pod.Locate(target, $"in the claim {claim.Name}, not in {Files.Display(source)}; `orch compose cp` fetches it");
        if (!readOnly && pod.Service.Replicas > 1 && !HasOneNode)
            mount.Warn($"all replicas run on one node to share {Shown}; add :ro if they only read it");
        if (
            claim.IsBare
            && (
                pod.Service.IsLegacy
                || pod.Project.Target.Cluster is null
                || !Files.IsInProject(claim.Path)
                || IsEmpty(claim.Path)
            )
        )
            return;
        if (
            Files.Stat(claim.Path) is { } entry
            && Files.Check(claim.Path, mount.Place, mount.Path)
            && entry.Kind == FileKind.Special
        )
            mount.Error($"{Shown} is a socket, pipe or device, which can't be copied to the cluster");
        Volumes.AddClaim(pod, claim.IndexClaim, mount, claim.Key, (BindClaim.PathAnnotation, claim.Key));
        pod.Synced.Add(
            new(
                claim,
                readOnly,
                [.. Layout.ClaimsBelow(claim.Path).Select(each => SlashPath.GetRelativePath(claim.Path, each.Path))]
            )
            {
                Part = part ?? "",
            }
        );
    }

    // What a service writes to may be a whole database, which belongs in no image.
    void ForBuild()
    {
        mount.Accept();
        if (!Layout.IsWritten(path) && Files.IsInProject(path) && !IsLarge())
            Copy(readOnly);
    }

    void OnEveryNode()
    {
        if (!readOnly && IsEmpty(path))
        {
            Volumes.OnEveryNode(pod, mount, Layout.NodeDirectoryOf(pod.Service, path, isInHome), readOnly, null);
            return;
        }

        if (!readOnly)
            mount.Warn(
                $"is read-only, because the nodes of a global service can't share {Shown}; add :ro, or use a named or NFS volume"
            );
        Copy(isReadOnly: true);
    }

    /// <summary>Printed manifests can't bring files to a claim, and release 0.2 did not.</summary>
    void WithoutSync()
    {
        var claim = Layout.ClaimOf(path) is { IsBare: true } found && found.Path == path ? found : null;
        if (claim is null && !IsEmpty(path))
        {
            if (!readOnly)
                mount.Warn(
                    $"the container gets a copy of {Shown}, and what it writes there ends with it; add :ro, or "
                        + (pod.Service.IsLegacy ? "recreate the service" : "deploy with `orch compose up`")
                );
            Copy(readOnly);
            return;
        }

        var state =
            Files.Stat(path) is null ? "does not exist"
            : IsEmpty(path) ? "is empty"
            : "is not copied";
        claim ??= Layout.BareClaim(path);
        var instead = pod.Service.IsGlobal
            ? "a directory that ends with its pod"
            : $"the volume {claim.Name} in the cluster";
        // A new name would give those who apply these manifests again an empty volume.
        if (isInHome && !pod.Service.IsGlobal && pod.Project.Target.Cluster is null)
            instead += ", which has another name in another checkout; use a named volume, or `orch compose up`";
        mount.Warn($"{Shown} {state}, so the service gets {instead}");
        if (pod.Service.IsGlobal)
            pod.Mount(mount, _target, ("emptyDir", []), readOnly);
        else
            InClaim(claim, path, _target);
    }

    void Copy(bool isReadOnly)
    {
        if (IsEmpty(path))
            pod.Mount(mount, _target, ("emptyDir", []), isReadOnly);
        else if (Files.Check(path, mount.Place, mount.Path) && Files.Stat(path) is { } entry)
            ProjectCopies.Mount(pod, mount, Files.Reader.RealPath(path), entry, isReadOnly);
        pod.Copied.Add(path);
        pod.Locate(_target, $"a copy of {Shown}, which `up` and `watch` renew");
    }

    bool IsLarge() =>
        Files.IsInProject(path)
        && Files.Stat(path) is { } entry
        && ProjectCopies.IsTooLarge(Files.Reader, Files.Reader.RealPath(path), entry);

    bool IsEmpty(string directory) =>
        Files.Stat(directory) is not { } entry
        || (
            entry.Kind == FileKind.Directory
            && Files.IsInProject(directory)
            && Files.Reader.List(directory).All(FileEntry.Placeholders.Contains)
        );

    void OfNode()
    {
        if (Path.GetFileName(path) == "docker.sock")
        {
            mount.Warn("is not mounted: the nodes run no Docker daemon; use the Kubernetes API instead");
            return;
        }

        if (Layout.IsAtHome(pod.Service) && !pod.Service.IsLegacy)
        {
            pod.HasDataAtHome = true;
            pod.Locate(_target, $"{path} on node {Layout.Home?.Node}");
        }
        else if (
            !BindLayout.IsOnEveryNode(path)
            && !HasOneNode
            && !pod.Service.IsGlobal
            && !Placement.IsChosen(pod.Service)
        )
            mount.Warn(
                $"{path} is outside the project, so it is that path of whichever node runs the service; choose one with deploy.placement"
            );
        HostPath(path);
    }

    void HostPath(string there)
    {
        var propagation = mount["bind"]["propagation"];
        // Without a type, anything that is there will do, and else a directory is made, as in Docker.
        pod.Mount(mount, _target, ("hostPath", new JsonObject { ["path"] = there }), readOnly);
        if (propagation.Text is "shared" or "rshared" && pod.Source["privileged"].IsTrue)
            pod.SetOnLastMount("mountPropagation", "Bidirectional");
        else if (propagation.Text is "shared" or "rshared" or "slave" or "rslave")
            pod.SetOnLastMount("mountPropagation", "HostToContainer");
        if (propagation.Text is "shared" or "rshared" && !pod.Source["privileged"].IsTrue)
            propagation.Warn("mounts of the container reach the node only with privileged: true");
        if (mount["bind"]["recursive"] is { Text: "disabled" } recursive)
            recursive.Error("this restriction is not supported; remove it to show the mounts below the path too");
        else if (readOnly && mount["bind"]["recursive"].Text == "readonly")
            pod.SetOnLastMount("recursiveReadOnly", "Enabled");
    }
}
