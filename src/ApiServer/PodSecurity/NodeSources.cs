using System.Net;
using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>What a node uses with its own trust when a user names it, and the right to do so.</summary>
public static class NodeSources
{
    /// <summary>Loopback is not among them: as a DNS server, it means the pod itself.</summary>
    static readonly IPNetwork[] PrivateRanges = Array.ConvertAll(
        "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 169.254.0.0/16 172.16.0.0/12 192.168.0.0/16 224.0.0.0/3 ::/3 8000::/1".Split(
            ' '
        ),
        IPNetwork.Parse
    );

    /// <param name="namespace">Empty for a build, which has none.</param>
    public static bool MayUse(ClusterState state, Caller user, string source, string @namespace) =>
        Access.Authorization.Allows(
            state,
            user,
            new("use", "node.orchestrator", "sources") { Namespace = @namespace, Name = source }
        ) || ClusterRegistry(state).Contains(source);

    /// <summary>Null if anyone may name the image's registry.</summary>
    public static string? OfImage(string image) =>
        image.Trim().Split('/', 2) is [var registry, _] && IsLoopback(registry) ? $"registry:{registry}" : null;

    internal static bool IsConfined(ClusterState state, string @namespace) =>
        state.Find<Namespace>(Namespace.KindName, "", @namespace) is { } home
        && new NamespacePolicy(home.Metadata.Labels).Enforce.Level != Level.Privileged;

    internal static IEnumerable<string> Of(Resource resource)
    {
        var pod = PodJson.Of(resource);
        var volumes = pod.Spec["volumes"].Items.ToList();
        var images = pod
            .Containers.Select(each => each["image"])
            .Concat(volumes.Select(each => each["image"]["reference"]));
        var servers = NodeAccess.DnsServersOf(pod.AnnotationTexts()).Where(IsPrivate);
        return
        [
            .. images.Select(image => OfImage(image.Text)).Concat(volumes.Select(OfVolume)).OfType<string>(),
            .. servers.Select(server => $"dns:{server}"),
            .. AppArmorProfiles(pod).Select(name => $"apparmor:{name}"),
        ];
    }

    static string? OfVolume(JsonField volume) =>
        volume["nfs"] is { Exists: true } nfs ? $"nfs:{nfs["server"].Text}:{nfs["path"].Text}"
        : volume["iscsi"] is { Exists: true } disk
            ? $"iscsi:{disk["targetPortal"].Text}/{disk["iqn"].Text}/{(disk["lun"].Exists ? disk["lun"].Text : "0")}"
        : null;

    /// <summary>Distributions load profiles that confine nothing.</summary>
    static IEnumerable<string> AppArmorProfiles(PodJson pod) =>
        pod.AnnotationTexts()
            .Where(each => each.Key.StartsWith(AppArmorProfile.AnnotationPrefix, StringComparison.Ordinal))
            .Select(each => AppArmorProfile.Parse(each.Value)?.LocalhostProfile)
            .OfType<string>()
            .Concat(
                pod.InContexts("appArmorProfile.localhostProfile", name => name.Exists, includePod: true)?.Values ?? []
            );

    static bool IsPrivate(IPAddress address) =>
        !IPAddress.IsLoopback(address)
        && (address.IsIPv4MappedToIPv6 || Array.Exists(PrivateRanges, range => range.Contains(address)));

    /// <summary>On a single machine its address is on loopback.</summary>
    static IEnumerable<string> ClusterRegistry(ClusterState state) =>
        state
            .Records(ClusterVersion.RecordPrefix)
            .Select(server => (string?)JsonNode.Parse(server.Data)?["Api"])
            .OfType<string>()
            .Select(api => $"registry:{api.Split("://")[^1].TrimEnd('/')}");

    /// <summary>
    /// The spellings that a node pulls from without TLS; any other must present a certificate. Podman names local
    /// images "localhost/...", so that one is left to the node, which follows no redirect away from it.
    /// </summary>
    static bool IsLoopback(string registry) =>
        registry.StartsWith("localhost:", StringComparison.OrdinalIgnoreCase)
        || (IPEndPoint.TryParse(registry, out var endpoint) && IPAddress.IsLoopback(endpoint.Address));
}
