using System.Globalization;
using System.Text;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Services;

namespace Orchestrator.Reconcile.Routes;

/// <summary>
/// What backends of the route table are called: after the services behind them, and never after the place of a rule. An ingress gives a backend of a known name its new pods while requests still come to it
/// by the rules of before.
/// </summary>
static class BackendIds
{
    const string KeptPods = "+cookie", Asked = "+health-", Waits = "+wait", Unused = "*0";
    const string OtherKind = "!"; // so that it shares no backend with the Service of that name
    const char Next = ',', Setting = '+';

    /// <summary>A port of a service, as Ingresses name it.</summary>
    public static string Of(string @namespace, IngressServiceBackend service, IngressSettings settings) =>
        string.Create(CultureInfo.InvariantCulture, $"{@namespace}/{service.Name}:{service.Port.Name ?? service.Port.Number?.ToString(CultureInfo.InvariantCulture)}{Of(settings)}");

    /// <summary>The services of an HTTPRoute's rule, with their weights; a single one is called as an Ingress calls it.</summary>
    /// <remarks>
    /// One of another namespace is NAME.NAMESPACE, so that routes with and without a grant share no backend.
    /// </remarks>
    public static string Of(HttpRoute route, IReadOnlyList<HttpBackendRef> services, IngressSettings settings)
    {
        var names = services is [{ Weight: > 0 } only]
            ? PortOf(only)
            : string.Join(Next, services.Select(each => FormattableString.Invariant($"{PortOf(each)}*{each.Weight}")));
        return $"{route.Namespace}/{names}{Of(settings)}{(route.IsGrpc() ? "+grpc" : "")}";

        string PortOf(HttpBackendRef service) => FormattableString.Invariant(
            $"{service.Name}{(GatewayBackends.IsService(service) ? "" : OtherKind)}{((service.Namespace ?? route.Namespace) == route.Namespace ? "" : "." + service.Namespace)}:{service.Port}");
    }

    /// <summary>The services that requests for it go to; none for a name that nobody has given.</summary>
    public static IEnumerable<(string Namespace, string Name)> ServicesOf(string id) => id.Split(Setting)[0].Split('/') is [var home, var services]
        ? from service in services.Split(Next)
          let colon = service.LastIndexOf(':')
          where colon > 0 && !service.EndsWith(Unused, StringComparison.Ordinal)
          let name = service[..colon].Split('.')
          select (name.ElementAtOrDefault(1) ?? home, name[0])
        : [];

    // One service may be behind a route that keeps pods and one that does not. A route that waits gets no terminating pods.
    static string Of(IngressSettings settings) => $"{(settings.KeepsPod ? KeptPods : "")}{(settings.WaitForPodsSeconds > 0 ? Waits : "")}{(settings.HealthPath.Length > 0 ? Asked + ShortHash.Of(Encoding.UTF8.GetBytes(settings.HealthPath)) : "")}";
}
