using Orchestrator.Model.Meta;

namespace Orchestrator.Diagnosis;

/// <summary>Problems of a custom resource: its own conditions, followed into the pods and workloads that it owns.</summary>
static class CustomFindings
{
    public const string Certificates = "Certificate.cert-manager.io";

    public static Finding? Of(Diagnoser diagnoser, Unstructured resource)
    {
        var causes = diagnoser.Causes(diagnoser.View.OwnedBy<Resource>(resource));
        if (StatusFindings.Of(resource) is { } own)
            return own with
            {
                Causes = causes,
                InProgress =
                    resource.Key.Kind == Certificates && diagnoser.IsRecent(resource.Metadata.CreationTimestamp),
            };
        return causes.Count == 0
            ? null
            : new(resource.Key, "some of what it owns is not healthy")
            {
                Causes = causes,
                InProgress = causes.All(each => each.InProgress),
            };
    }
}
