using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>The kernel's settings of IPv6 in the namespace of the calling thread. Source: the kernel's documentation, "IP Sysctl", /proc/sys/net/ipv6.</summary>
static class Ipv6
{
    const string Settings = "/proc/sys/net/ipv6/conf", All = "all", Default = "default", Forwarding = "forwarding", AcceptAdvertisements = "accept_ra";

    /// <summary>False on a kernel that was started without it.</summary>
    public static bool IsThere => Directory.Exists(Settings);

    /// <summary>Has the machine pass packets on. Interfaces that learn their routes from routers go on with it, which they otherwise would not; those that come later don't begin with it.</summary>
    public static void Forward()
    {
        if (Read(All, Forwarding) == "1") return;
        foreach (var device in Directory.EnumerateDirectories(Settings).Select(path => Path.GetFileName(path)).Where(device => device is not (All or Default) && Read(device, AcceptAdvertisements) == "1"))
            Set(device, AcceptAdvertisements, "2");
        Set(All, Forwarding, "1");
    }

    /// <summary>Has an interface believe no router and no redirection: whoever is at its other end would lead its packets elsewhere (CVE-2020-10749).</summary>
    public static void Distrust(string device)
    {
        Set(device, AcceptAdvertisements, "0");
        Set(device, "accept_redirects", "0");
    }

    /// <summary>Has an interface take part.</summary>
    public static void Enable(string device) => Set(device, "disable_ipv6", "0");

    /// <summary>Has an interface make no address of its own, and announce none.</summary>
    public static void Disable(string device) => Set(device, "disable_ipv6", "1");

    static string Read(string device, string name) => File.ReadAllText($"{Settings}/{device}/{name}").Trim();

    // An interface whose MTU is below 1280 has no IPv6, and no settings for it.
    static void Set(string device, string name, string value)
    {
        if (Directory.Exists($"{Settings}/{device}")) KernelSetting.Write($"{Settings}/{device}/{name}", value);
    }
}
