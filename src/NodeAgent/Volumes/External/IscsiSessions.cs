using System.Net;
using Orchestrator.Contracts;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Volumes.Csi;

namespace Orchestrator.NodeAgent.Volumes.External;

/// <summary>Logs in to iSCSI targets with the host's iscsiadm(8), and out of those that the agent has logged in to.</summary>
sealed class IscsiSessions(NodeAgentOptions options, ContentStore contents, TimeProvider time)
{
    const int NoSuchSession = 21;
    const string Devices = "/dev/disk/by-path";

    static readonly TimeSpan DeviceTimeout = TimeSpan.FromSeconds(30),
        LookAgain = TimeSpan.FromMilliseconds(200);

    static readonly string[] ChapKeys = ["username", "password", "username_in", "password_in"];

    public static string PortalOf(IscsiSource source) =>
        source.Portal.LastIndexOf(':') > source.Portal.LastIndexOf(']') ? source.Portal : $"{source.Portal}:3260";

    /// <returns>The LUN's device.</returns>
    public async Task<string> LoginAsync(IscsiSource source, CancellationToken cancel)
    {
        var portal = PortalOf(source);
        if (DeviceOf(source) is { } present)
            return present;
        string[] node = [.. Node(portal, source.Iqn), $"--interface={source.Interface}"];
        var sessions = await MountPoints.RunAsync(options, ["iscsiadm", "--mode=session"], cancel, NoSuchSession);
        if (sessions.StandardOutput.Split('\n').Any(line => IsSessionOf(source, line)))
        {
            await MountPoints.RunAsync(
                options,
                ["iscsiadm", "--mode=node", $"--targetname={source.Iqn}", "--rescan"],
                cancel
            );
        }
        else
        {
            PrivateDirectory.Make(MountPoints.ParentOf(MarkerOf(portal, source.Iqn)));
            DurableFile.Replace(MarkerOf(portal, source.Iqn), []);
            await MountPoints.RunAsync(options, [.. node, "--op=new"], cancel);
            foreach (var (name, value) in Settings(source))
                await MountPoints.RunAsync(
                    options,
                    [.. node, "--op=update", $"--name={name}", $"--value={value}"],
                    cancel
                );
            await MountPoints.RunAsync(options, [.. node, "--login"], cancel);
        }

        for (
            var began = time.GetTimestamp();
            time.GetElapsedTime(began) < DeviceTimeout;
            await Task.Delay(LookAgain, time, cancel)
        )
        {
            if (DeviceOf(source) is { } device)
                return device;
        }

        throw new IOException($"target {source.Iqn} at {portal} shows no LUN {source.Lun} in {Devices}");
    }

    public async Task LogoutAsync(string portal, string iqn, CancellationToken cancel)
    {
        if (!File.Exists(MarkerOf(portal, iqn)))
            return;
        await MountPoints.RunAsync(options, [.. Node(portal, iqn), "--logout"], cancel, NoSuchSession);
        await MountPoints.RunAsync(options, [.. Node(portal, iqn), "--op=delete"], cancel, NoSuchSession);
        File.Delete(MarkerOf(portal, iqn));
    }

    static string[] Node(string portal, string iqn) =>
        ["iscsiadm", "--mode=node", $"--targetname={iqn}", $"--portal={portal}"];

    /// <summary>Sessions and devices are listed by address. A portal's host name matches any.</summary>
    static bool IsAt(IscsiSource source, string listed) =>
        !IPEndPoint.TryParse(PortalOf(source), out var portal)
        || Bare(listed) == FormattableString.Invariant($"{portal.Address}:{portal.Port}");

    static string Bare(string portal) => string.Concat(portal.Where(letter => letter is not ('[' or ']')));

    // udev names it ip-PORTAL-iscsi-IQN-lun-NUMBER.
    static string? DeviceOf(IscsiSource source) =>
        (Directory.Exists(Devices) ? Directory.GetFileSystemEntries(Devices) : [])
            .Order(StringComparer.Ordinal)
            .FirstOrDefault(path =>
                Path.GetFileName(path).Split("-iscsi-", 2) is [var host, var lun]
                && lun == FormattableString.Invariant($"{source.Iqn}-lun-{source.Lun}")
                && IsAt(source, host.Split("ip-")[^1])
            );

    // iscsiadm lists "tcp: [1] PORTAL,GROUP IQN (non-flash)".
    static bool IsSessionOf(IscsiSource source, string line) =>
        line.Split(' ') is [_, _, var portal, var iqn, ..] && iqn == source.Iqn && IsAt(source, portal.Split(',')[0]);

    IEnumerable<(string Name, string Value)> Settings(IscsiSource source)
    {
        yield return ("node.startup", "manual"); // after a reboot the volume may be another node's
        if (source.ChapSecret is null)
            yield break;
        yield return ("node.session.auth.authmethod", "CHAP");
        var secret = contents.SecretOf(source.ChapSecret);
        foreach (var key in ChapKeys.Select(each => $"node.session.auth.{each}").Where(secret.ContainsKey))
            yield return (key, secret[key]);
    }

    /// <summary>Tells the agent's sessions from the operator's own.</summary>
    string MarkerOf(string portal, string iqn) =>
        Path.Combine(options.DataDirectory, "iscsi-sessions", KubeletDirectory.Hash($"{portal} {iqn}"));
}
