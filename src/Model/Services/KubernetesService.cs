using Orchestrator.Model.Meta;

namespace Orchestrator.Model.Services;

/// <summary>The Service through which pods reach the API.</summary>
public static class KubernetesService
{
    public const string Name = "kubernetes";
    public const string UsualAddress = "10.96.0.1";
    public const int Port = 443;

    /// <summary>The second is for an upgraded cluster in which a user's Service has the first.</summary>
    public static IReadOnlyList<ResourceKey> Keys { get; } =
    [new(Service.KindName, Namespace.Default, Name), new(Service.KindName, "kube-system", Name)];

    public static IReadOnlyDictionary<string, string> Labels { get; } =
        new Dictionary<string, string> { ["component"] = "apiserver", ["provider"] = Name };

    /// <summary>Also true for its Endpoints and its EndpointSlice.</summary>
    public static bool IsPart(Resource resource) =>
        resource.Name == Name
        && Labels.All(label => resource.Metadata.Labels.GetValueOrDefault(label.Key) == label.Value);

    public static Service? Find(Func<ResourceKey, Resource?> find) =>
        Keys.Select(find).OfType<Service>().FirstOrDefault(service => IsPart(service) && service.Spec.HasAddress);

    /// <summary>What every container finds in its environment.</summary>
    public static IEnumerable<(string Name, string Value)> Variables(string address) =>
        [
            ("KUBERNETES_SERVICE_HOST", address),
            ("KUBERNETES_SERVICE_PORT", $"{Port}"),
            ("KUBERNETES_SERVICE_PORT_HTTPS", $"{Port}"),
            ("KUBERNETES_PORT", $"tcp://{address}:{Port}"),
            ($"KUBERNETES_PORT_{Port}_TCP", $"tcp://{address}:{Port}"),
            ($"KUBERNETES_PORT_{Port}_TCP_PROTO", "tcp"),
            ($"KUBERNETES_PORT_{Port}_TCP_PORT", $"{Port}"),
            ($"KUBERNETES_PORT_{Port}_TCP_ADDR", address),
        ];
}
