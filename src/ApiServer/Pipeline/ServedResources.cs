using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>The registry that this server serves now.</summary>
public sealed class ServedResources
{
    /// <summary>Upstream's subresources that have no implementation here. Discovery does not list them.</summary>
    static readonly string[] Unserved = ["nodes/proxy", "pods/ephemeralcontainers", "pods/resize"];

    readonly Lock _changing = new();

    volatile ResourceRegistry _current = new([
        .. BuiltInResources.Registry.All.Select(kind =>
            kind with
            {
                Subresources = [.. kind.Subresources.Where(each => !Unserved.Contains($"{kind.Plural}/{each.Name}"))],
            }
        ),
    ]);

    public ResourceRegistry Current => _current;

    /// <summary>Requests that are in flight keep the registry which they began with.</summary>
    public void Change(Func<ResourceRegistry, ResourceRegistry> change)
    {
        lock (_changing)
            _current = change(_current);
    }
}
