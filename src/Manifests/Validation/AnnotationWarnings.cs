using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;

namespace Orchestrator.Manifests.Validation;

/// <summary>Warns of each annotation of another ingress controller: it blocks routes, or it has no effect.</summary>
static class AnnotationWarnings
{
    public static IEnumerable<(string Path, string Message)> Of(Resource resource)
    {
        // An Ingress of another class is for a controller that may well know them.
        if (resource is not (Ingress { IsOurs: true } or HttpRoute or Service))
            return [];
        var annotations = resource.Metadata.Annotations;
        var restrictions =
            resource is Service ? ForeignAnnotations.OfService(annotations) : ForeignAnnotations.OfRoute(annotations);
        return from key in annotations.Keys.Where(ForeignAnnotations.IsForeign)
            let restriction = restrictions.FirstOrDefault(each => each.Key == key)
            select (
                $"metadata.annotations.{key}",
                restriction is null
                    ? "is an annotation of another ingress controller and has no effect here"
                    : $"asks for {restriction.Feature}, which this ingress does not enforce, so "
                        + $"{Blocked(resource, restriction)} is blocked and responds with 503; enforce the restriction "
                        + "in the application or in a proxy in front of it, then remove the annotation"
            );
    }

    static string Blocked(Resource resource, Restriction restriction) =>
        resource switch
        {
            Service => $"every route to Service {resource.Name}",
            Ingress ingress when restriction.WholeHost =>
                $"every path of {string.Join(", ", ingress.Hosts().Select(host => host.Length > 0 ? host : "*"))}",
            _ => $"every path of {resource.Kind} {resource.Name}",
        };
}
