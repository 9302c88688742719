using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Machine;

/// <summary>The limits of user namespaces, around the agent and around its pods.</summary>
public static class UserNamespaceSupport
{
    const string UidMap = "/proc/self/uid_map";

    /// <summary>Idmapped mounts came to overlayfs in 5.19, and to tmpfs, which each pod has at /dev/shm, in 6.3.</summary>
    public static Version MinKernelForPods { get; } = new(6, 3);

    /// <summary>Why no agent can run in this process; null outside a user namespace.</summary>
    public static string? AgentProblem() => File.Exists(UidMap) ? AgentProblem(File.ReadAllText(UidMap)) : null;

    // user_namespaces(7): the initial one maps all ids to themselves.
    internal static string? AgentProblem(string uidMap) =>
        uidMap.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries) is ["0", "0", "4294967295"]
            ? null
            : "an agent can't run inside a user namespace, such as an unprivileged LXC or a rootless container: "
                + "it may not unpack image layers or configure pods' namespaces there; use a virtual machine or the host";

    /// <summary>An older kernel is tried and not rejected, because distributions backport the feature.</summary>
    /// <exception cref="IOException">The kernel is too old for a pod with a user namespace.</exception>
    internal static void RequireForPod(Version kernel, Action mapTmpfs)
    {
        try
        {
            if (kernel < MinKernelForPods)
                mapTmpfs();
        }
        catch (SyscallException failure) when (failure.Errno == Errno.Einval)
        {
            throw new IOException(
                $"hostUsers: false needs Linux {MinKernelForPods} or later for idmapped mounts, and this node has {kernel.ToString(2)}; "
                    + "upgrade its kernel, or select another node",
                failure
            );
        }
    }
}
