using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Networking.Names;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>
/// The three files every container of a pod gets from its node: resolv.conf, hosts, hostname.
/// </summary>
static class PodEtc
{
    const UnixFileMode Readable = (UnixFileMode)0x1A4;

    /// <summary>HOST_NAME_MAX.</summary>
    const int MaxHostnameLength = 64;

    const string StandardHosts = "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n"
        + "fe00::0\tip6-localnet\nfe00::0\tip6-mcastprefix\nfe00::1\tip6-allnodes\nfe00::2\tip6-allrouters\n";

    /// <summary>What hostname(1) prints in the pod.</summary>
    /// <exception cref="IOException">It is too long for the kernel.</exception>
    public static string KernelHostname(Pod pod)
    {
        if (pod.Spec.HostNetwork)
            return File.ReadAllText("/proc/sys/kernel/hostname").Trim();
        var name = (pod.Spec.SetHostnameAsFqdn == true ? pod.FullyQualifiedName() : null) ?? pod.Hostname();
        return name.Length <= MaxHostnameLength ? name
            : throw new IOException($"setHostnameAsFQDN: {name} is longer than {MaxHostnameLength} characters");
    }

    /// <param name="gateway">Where the pod reaches its node.</param>
    public static void Write(string directory, Pod pod, IReadOnlyList<string> addresses, ResolvConf resolver, System.Net.IPAddress? gateway = null)
    {
        PrivateDirectory.Make(directory);
        Put(directory, "hostname", KernelHostname(pod) + "\n");
        var aliases = string.Concat(pod.Spec.HostAliases.Select(alias => $"{alias.Ip}\t{string.Join('\t', alias.Hostnames)}\n"));
        if (gateway is not null)
            aliases += string.Concat(pod.Metadata.Annotations.ListAt(NodeAccess.HostGateway).Where(NodeAccess.IsHostName).Select(name => $"{gateway}\t{name}\n"));
        Put(
            directory,
            "hosts",
            Hosts(pod, addresses) + (aliases.Length > 0 ? $"\n# Entries added by HostAliases.\n{aliases}" : "")
        );
        Put(directory, "resolv.conf", resolver.ToString());
    }

    // The first lines are the kubelet's, by which scripts recognize the file.
    static string Hosts(Pod pod, IReadOnlyList<string> addresses)
    {
        if (pod.Spec.HostNetwork)
            return "# Kubernetes-managed hosts file (host network).\n"
                + (File.Exists("/etc/hosts") ? File.ReadAllText("/etc/hosts") : StandardHosts);
        // A pod below a headless service finds its own whole name without asking.
        var names = pod.FullyQualifiedName() is { } full ? $"{full}\t{pod.Hostname()}" : pod.Hostname();
        return $"# Kubernetes-managed hosts file.\n{StandardHosts}"
            + string.Concat(addresses.Select(address => $"{address}\t{names}\n"));
    }

    /// <summary>With a read-only root only /etc/hosts stays writable, as under the kubelet and containerd.</summary>
    public static IEnumerable<ContainerMount> Mounts(string directory, Container container) =>
        from name in (string[])["hostname", "hosts", "resolv.conf"]
        let isReadOnly = name != "hosts" && container.SecurityContext?.ReadOnlyRootFilesystem == true
        select new ContainerMount(Path.Combine(directory, name), "/etc/" + name, isReadOnly);

    static void Put(string directory, string name, string content)
    {
        var path = Path.Combine(directory, name);
        // Written in place: containers that run already have this very file mounted.
        PrivateDirectory.WriteInPlace(path, content);
        File.SetUnixFileMode(path, Readable);
    }
}
