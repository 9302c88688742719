using System.Text.Json.Nodes;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Syntax;
using Orchestrator.Model.Storage;

namespace Orchestrator.Compose.Conversion;

/// <summary>Converts <c>volumes</c>, <c>volumes_from</c> and <c>tmpfs</c>.</summary>
static class Volumes
{
    /// <summary>A claim needs a request. It is no quota.</summary>
    const string ClaimRequest = "1Gi";

    const string SharesVolumesLabel = "compose.orchestrator/shares-volumes";

    /// <summary>Where a global service has its volumes, which are per node as in Swarm.</summary>
    const string NodeDirectory = "/var/lib/orch-compose";

    public static void Convert(PodDraft pod)
    {
        var own = MountsOf(pod.Project, pod.Service, readOnly: false).ToList();
        foreach (
            var (owner, mount, readOnly) in own.GroupBy(each => each.Mount["target"].Text).Select(same => same.Last())
        )
            Mount(pod, owner, mount, readOnly);
        foreach (var from in pod.Source["volumes_from"].Items)
        {
            if (from.Text?.StartsWith("container:", StringComparison.Ordinal) != false)
                from.Error("only the volumes of a service can be mounted");
            else
                from.Warn("shares the volumes that the Compose file gives that service, and not those of its image");
        }

        foreach (var tmpfs in pod.Source["tmpfs"].Items)
            Tmpfs(pod, tmpfs);
        foreach (var path in pod.Project.ImageOf(pod.Service)?.Volumes.Where(path => !pod.IsMounted(path)) ?? [])
            pod.Source.Warn(
                $"the image's volume {path} loses its data at each update; mount a named volume there to keep it"
            );
        if (pod.HasClaim && SharesVolumes(pod))
        {
            // A claim stays on the node of its first pod, and a service with two of them needs both on one node.
            pod.Labels[SharesVolumesLabel] = "true";
            var term = Placement.Term(Json.Selector(pod.Project.ProjectLabel, new(SharesVolumesLabel, "true")));
            pod.Affinity["podAffinity"] = Json.Object(
                (
                    "preferredDuringSchedulingIgnoredDuringExecution",
                    Json.List(Json.Object(("weight", 100), ("podAffinityTerm", term)))
                )
            );
        }
    }

    /// <summary>Mounts a claim of the project, which is created if need be.</summary>
    /// <param name="identity">What the claim stands for.</param>
    public static string Claim(
        PodDraft pod,
        Setting mount,
        string name,
        Setting origin,
        string identity,
        bool readOnly,
        string? subPath = null
    )
    {
        var spec = Json.Object(
            ("accessModes", Json.Strings("ReadWriteOnce")),
            ("resources", Json.Object(("requests", Json.Object(("storage", ClaimRequest)))))
        );
        pod.Project.Manifests.Add(
            PersistentVolumeClaim.KindName,
            name,
            origin,
            null,
            Json.Object(("spec", spec)),
            identity
        );
        return MountClaim(pod, mount, name, readOnly, subPath);
    }

    static string MountClaim(PodDraft pod, Setting mount, string name, bool readOnly, string? subPath)
    {
        pod.HasClaim = true;
        return pod.Mount(
            mount,
            TargetOf(mount),
            ("persistentVolumeClaim", new() { ["claimName"] = name }),
            readOnly,
            subPath,
            shared: name
        );
    }

    public static string TargetOf(Setting mount) => mount["target"].Text ?? "/";

    /// <summary>A service's own mounts come last, and win over those that it takes from others.</summary>
    static IEnumerable<(ServiceShape Owner, Setting Mount, bool ReadOnly)> MountsOf(
        ProjectScope project,
        ServiceShape service,
        bool readOnly,
        HashSet<string>? seen = null
    )
    {
        if (!(seen ??= []).Add(service.Name))
            return [];
        var taken =
            from parts in service.Source["volumes_from"].Texts.Select(text => text.Split(':'))
            where project.Services.ContainsKey(parts[0])
            from each in MountsOf(project, project.Services[parts[0]], readOnly || parts is [_, "ro"], seen)
            select each;
        return
        [
            .. taken,
            .. service.Source["volumes"].Items.Select(mount => (service, mount, readOnly || mount["read_only"].IsTrue)),
        ];
    }

    static bool SharesVolumes(PodDraft pod)
    {
        var own = SourcesOf(pod.Service).ToHashSet();
        return pod.Project.Services.Values.Any(other => other != pod.Service && SourcesOf(other).Any(own.Contains));

        IEnumerable<string> SourcesOf(ServiceShape service) =>
            MountsOf(pod.Project, service, readOnly: false)
                .Where(each => each.Mount["source"].Node?.Tag != Schema.AbsoluteTag)
                .Select(each => each.Mount["source"].Text ?? each.Mount.Path);
    }

    static void Mount(PodDraft pod, ServiceShape owner, Setting mount, bool readOnly)
    {
        mount["consistency"].Accept(); // only Docker Desktop has a use for it
        mount["bind"]["selinux"].Accept(); // containers have no label of their own by default
        switch (mount["type"].Text)
        {
            case "bind":
                BindMounts.Convert(pod, mount, mount["source"], readOnly);
                break;
            case "tmpfs":
                pod.Mount(
                    mount,
                    TargetOf(mount),
                    ResourceSettings.MemoryVolume(mount["tmpfs"]["size"].Integer),
                    readOnly
                );
                break;
            case "volume":
                var volume = mount["source"].Text is { } key
                    ? Named(pod, mount, pod.Project.Root["volumes"][key], readOnly)
                    : Anonymous(pod, owner, mount, readOnly);
                if (!mount["volume"]["nocopy"].IsTrue && volume is not null)
                    pod.Fill(volume);
                break;
            default:
                mount["type"].Error("only volume, bind and tmpfs are supported");
                break;
        }
    }

    /// <summary>It outlives an update, as in Compose. Replicas have one each, which ends with their pod.</summary>
    static string Anonymous(PodDraft pod, ServiceShape owner, Setting mount, bool readOnly) =>
        owner.IsGlobal || owner.Replicas > 1
            ? pod.Mount(mount, TargetOf(mount), ("emptyDir", []), readOnly)
            : Claim(
                pod,
                mount,
                $"{owner.ObjectName}.{ComposeNames.ObjectName(TargetOf(mount))}",
                mount,
                mount.Path,
                readOnly
            );

    /// <returns>The pod's volume, if it can be filled from the image.</returns>
    static string? Named(PodDraft pod, Setting mount, Setting volume, bool readOnly)
    {
        var (name, subPath, options) = (
            pod.Project.ObjectNameOf(volume),
            mount["volume"]["subpath"].Text,
            volume["driver_opts"]
        );
        options.Accept();
        volume["labels"].Accept(); // they describe it, and nothing acts on them
        if (volume["external"].IsTrue)
        {
            pod.Project.Manifests.Require(PersistentVolumeClaim.KindName, name, volume);
            return MountClaim(pod, mount, name, readOnly, subPath);
        }

        var isLocal = volume["driver"].Text is null or "local";
        var flags = (options["o"].Text ?? "").Split(',');
        if (isLocal && options["device"].Text is not null && (flags.Contains("bind") || flags.Contains("rbind")))
        {
            BindMounts.Convert(pod, mount, options["device"], readOnly || flags.Contains("ro"), subPath);
            return null;
        }

        if (isLocal && options["type"].Text == "tmpfs")
        {
            options.Warn("each pod has this tmpfs to itself, and its options have no effect");
            pod.Mount(mount, TargetOf(mount), ResourceSettings.MemoryVolume(null), readOnly, subPath);
            return null;
        }

        // An empty directory in place of a network share would look like the loss of its files.
        if (!isLocal || options.Entries.Count > 0)
            (isLocal ? options : volume["driver"]).Error(
                $"volume drivers are not supported; create a PersistentVolumeClaim {name} and set external: true"
            );
        if (!pod.Service.IsGlobal)
            return Claim(pod, mount, name, volume, $"volume {volume["name"].Text}", readOnly, subPath);
        var path = $"{NodeDirectory}/{pod.Project.Target.Namespace}/{name}";
        mount.Warn($"each node has its own copy in {path}, which starts empty and which down -v does not remove");
        pod.Mount(
            mount,
            TargetOf(mount),
            ("hostPath", new JsonObject { ["path"] = path, ["type"] = "DirectoryOrCreate" }),
            readOnly,
            subPath
        );
        return null;
    }

    static void Tmpfs(PodDraft pod, Setting tmpfs)
    {
        var parts = (tmpfs.Text ?? "/").Split(':', 2);
        var options = parts.Skip(1).SelectMany(list => list.Split(',', StringSplitOptions.RemoveEmptyEntries)).ToList();
        var size = options.Find(each => each.StartsWith("size=", StringComparison.Ordinal));
        var bytes = size is null ? null : Units.Bytes(size["size=".Length..]);
        string?[] honoured =
        [
            "rw",
            "ro",
            "exec",
            "nosuid",
            "nodev",
            "mode=1777",
            "mode=777",
            "mode=0777",
            bytes is null ? null : size,
        ];
        if (options.Contains("noexec"))
            tmpfs.Error("noexec is not supported; remove it to mount the tmpfs without");
        else if (options.Except(honoured).ToList() is [_, ..] others)
            tmpfs.Warn($"{string.Join(',', others)} has no effect: every user of the container may write to it");
        pod.Mount(tmpfs, parts[0], ResourceSettings.MemoryVolume(bytes), options.Contains("ro"));
    }
}
