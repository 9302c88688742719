using System.Globalization;
using Orchestrator.NodeAgent.Networking.Firewall;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>Remembers the sysctls that turning forwarding on changes, until the next boot, so that a reset restores them.</summary>
sealed class ForwardingSettings(NetworkNamespace home, FirewallReader firewall, string runDirectory)
{
    const string Root = "/proc/sys/net",
        NatRules = "nat-rules";

    /// <summary>Writing the first changes the others.</summary>
    static readonly (string Family, string Switch, string[] OfInterfaces)[] Families =
    [
        ("ipv4", "ip_forward", ["forwarding", "accept_redirects"]),
        ("ipv6", "conf/all/forwarding", ["forwarding", "accept_ra"]),
    ];

    /// <summary>Call it before forwarding is turned on.</summary>
    public async Task SaveAsync(bool withIpv6, CancellationToken cancel)
    {
        foreach (var (family, name, ofInterfaces) in Families.Take(withIpv6 ? 2 : 1))
        {
            if (File.Exists(FileOf(family)) || home.Run(() => Read($"{Root}/{family}/{name}")) != "0")
                continue;
            var settings = home.Run(() =>
                Directory
                    .EnumerateDirectories($"{Root}/{family}/conf")
                    .SelectMany(_ => ofInterfaces, Path.Combine)
                    .Prepend($"{Root}/{family}/{name}")
                    .Select(path => $"{path} {Read(path)}")
                    .ToList()
            );
            PrivateDirectory.Make(runDirectory);
            await File.WriteAllLinesAsync(
                FileOf(family),
                [$"{NatRules} {await firewall.CountNatRulesAsync(cancel)}", .. settings],
                cancel
            );
        }
    }

    /// <summary>Forwarding stays on if Docker, a VPN or the administrator has come to rely on it.</summary>
    public async Task RestoreAsync(CancellationToken cancel)
    {
        foreach (var (family, name, _) in Families.Where(each => File.Exists(FileOf(each.Family))))
        {
            var lines = (await File.ReadAllLinesAsync(FileOf(family), cancel)).Select(line => line.Split(' ')).ToList();
            if (
                lines is [[NatRules, var text], ..]
                && int.TryParse(text, CultureInfo.InvariantCulture, out var before)
                && await firewall.CountNatRulesAsync(cancel) <= before
                && !IsConfigured($"net/{family}/{name}")
            )
                home.Run(() => lines.ForEach(Restore));
            File.Delete(FileOf(family));
        }
    }

    static void Restore(string[] line)
    {
        if (
            line is [var path, [_, ..] value]
            && path.StartsWith(Root, StringComparison.Ordinal)
            && Read(path) is { } now
            && now != value
        )
            KernelSetting.Write(path, value);
    }

    static bool IsConfigured(string setting) =>
        (Directory.Exists("/etc/sysctl.d") ? Directory.GetFiles("/etc/sysctl.d", "*.conf") : [])
            .Append("/etc/sysctl.conf")
            .SelectMany(path => Read(path)?.Split('\n') ?? [])
            .Any(line => string.Concat(line.Split()).Replace('.', '/') == $"{setting}=1");

    static string? Read(string path)
    {
        try
        {
            return File.ReadAllText(path).Trim();
        }
        catch (IOException gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    string FileOf(string family) => Path.Combine(runDirectory, $"sysctl-{family}");
}
