using System.Text.Json.Nodes;
using Orchestrator.Compose.Syntax;
using Orchestrator.Model.Pods;

namespace Orchestrator.Compose.Conversion;

/// <summary>Converts the mounts that are described by mount(8) options: tmpfs and NFS.</summary>
static class MountOptions
{
    static readonly string[] Implied = ["", "rw", "ro", "exec", "defaults", "relatime", "bind", "rbind"];

    /// <summary>As in Docker, it is <c>noexec</c> unless it says <c>exec</c>, and empty after a restart.</summary>
    public static void Tmpfs(PodDraft pod, Setting origin, string target, IReadOnlyList<string> options, bool readOnly)
    {
        var size = options.LastOrDefault(each => each.StartsWith("size=", StringComparison.Ordinal));
        var bytes = size is null ? null : Units.Bytes(size["size=".Length..]);
        pod.Mount(origin, target, ResourceSettings.MemoryVolume(bytes), readOnly || options.Contains("ro"));
        if (!pod.Service.IsLegacy)
            pod.AddOptions(options.Contains("exec") ? [VolumeOptions.Tmpfs] : [VolumeOptions.Tmpfs, "noexec"]);
        Add(pod, origin, options.Where(each => bytes is null || each != size), VolumeOptions.IsForTmpfs);
    }

    /// <summary>Source: Docker's manual, "Create a service which creates an NFS volume".</summary>
    public static void Nfs(PodDraft pod, Setting mount, Setting driverOptions, bool readOnly, string? subPath)
    {
        var options = (driverOptions["o"].Text ?? "").Split(',').ToList();
        var address = options.Find(each => each.StartsWith("addr=", StringComparison.Ordinal));
        var device = (driverOptions["device"].Text ?? "").Split(":/", 2);
        if (
            device is not [_, var export]
            || (address?["addr=".Length..] ?? device[0]).Trim('[', ']') is not [_, ..] server
        )
        {
            driverOptions.Error("an NFS volume needs o: addr=SERVER and device: :/PATH");
            return;
        }

        if (
            driverOptions["type"].Text == "nfs4"
            && !options.Exists(each => each.Contains("vers=", StringComparison.Ordinal))
        )
            options.Add("nfsvers=4");
        readOnly |= options.Contains("ro");
        var source = new JsonObject().Set(
            ("server", server),
            ("path", $"/{export}"),
            ("readOnly", Json.Flag(readOnly))
        );
        pod.Mount(mount, Volumes.TargetOf(mount), ("nfs", source), readOnly, subPath);
        pod.Locate(Volumes.TargetOf(mount), $"on the NFS share {server}:/{export}");
        if (
            options.Find(each => each.Split('=') is ["sec" or "xprtsec" or "port", not ("sys" or "2049")]) is { } needed
        )
            driverOptions.Error(
                $"{needed} needs a PersistentVolume with mountOptions; create it and its claim, and set external: true"
            );
        else
            Add(pod, driverOptions, options.Where(each => each != address), VolumeOptions.IsForNfs);
    }

    /// <summary>For the volume that was mounted last.</summary>
    public static void Add(PodDraft pod, Setting origin, IEnumerable<string> options, Func<string, bool> isOwn)
    {
        var isKept = options
            .Except(Implied)
            .ToLookup(each => !pod.Service.IsLegacy && (VolumeOptions.IsFlag(each) || isOwn(each)));
        pod.AddOptions(isKept[true]);
        if (isKept[false].Contains("noexec"))
            origin.Error("noexec needs nodes of release 0.3 and `up --force-recreate`");
        else if (isKept[false].Any())
            origin.Warn($"{string.Join(',', isKept[false])} has no effect");
    }
}
