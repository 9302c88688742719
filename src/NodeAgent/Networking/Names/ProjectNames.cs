using Orchestrator.Model.Services;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>The names that Docker's DNS server would give a container: of its project, and of others on its networks.</summary>
sealed class ProjectNames(NetworkObjects services)
{
    readonly ILookup<string, (Service Service, IEnumerable<string> Addresses)> _names = (
        from known in services.All.Values
        where known.Service is { } service && ProjectOf(service) is not null
        from name in NamesOf(known.Service!, known) // matched above
        select (name.Name, Entry: (known.Service!, name.Addresses))
    ).ToLookup(each => each.Name, each => each.Entry, StringComparer.OrdinalIgnoreCase);

    /// <summary>The client's own namespace comes first, so that no other can take one of its names.</summary>
    /// <returns>Null if the client knows no such name.</returns>
    public IEnumerable<string>? Resolve(string name, DnsClient client)
    {
        var found = client
            .Networks.Where(network => name.EndsWith($".{network}", StringComparison.OrdinalIgnoreCase))
            .Select(network => name[..^(network.Length + 1)])
            .Prepend(name)
            .SelectMany(each => _names[each])
            .ToLookup(each => each.Service.Namespace == client.Namespace);
        var visible = found.Contains(true)
            ? found[true]
            : found[false].Where(each => SharesNetwork(each.Service, client));
        return visible.Any() ? visible.SelectMany(each => each.Addresses) : null;
    }

    /// <summary>One project in two namespaces, such as staging and production, has two sets of its own networks.</summary>
    static bool SharesNetwork(Service service, DnsClient client) =>
        ComposeNetworks
            .Of(service)
            .Intersect(client.Networks)
            .Any(network => ProjectOf(service) != client.Project || !ComposeNetworks.IsOwn(network, client.Project));

    static string? ProjectOf(Service service) =>
        service.Metadata.Labels.GetValueOrDefault(ComposeNetworks.ProjectLabel);

    static IEnumerable<(string Name, IEnumerable<string> Addresses)> NamesOf(Service service, KnownService known)
    {
        var pods = known
            .Slices.Values.SelectMany(slice => slice.Endpoints)
            .Where(EndpointSliceReconciler.IsReady)
            .GroupBy(
                each => each.TargetRef?.Name ?? "",
                (name, same) => (Name: name, Addresses: same.SelectMany(each => each.Addresses).ToList())
            )
            .OrderBy(pod => pod.Name, StringComparer.Ordinal)
            .ToList();
        var replicas = pods.SelectMany(pod => pod.Addresses);
        var addresses = service.Spec.HasAddress ? service.Spec.Addresses : replicas;
        foreach (var name in ServiceAliases.Of(service).Append(service.Name))
            yield return (name, addresses);
        if (!service.Spec.IsHeadless || !service.Metadata.Labels.TryGetValue(ComposeNetworks.ServiceLabel, out var own))
            yield break;

        var project = ProjectOf(service);
        yield return ($"{project}_{own}", replicas);
        yield return ($"tasks.{project}_{own}", replicas);
        foreach (var (index, pod) in pods.Index())
        {
            yield return pod; // its host name
            yield return ($"{project}-{own}-{index + 1}", pod.Addresses);
            yield return ($"{project}_{own}_{index + 1}", pod.Addresses);
        }
    }
}
