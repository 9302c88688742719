using Orchestrator.Contracts;
using Orchestrator.Model.Meta;

namespace Orchestrator.ControlPlane.Risks;

static class ObjectRisk
{
    public static Risk Of(
        Risk.Types.Category category,
        ResourceKey subject,
        string summary,
        string fix,
        bool recovers = false
    ) =>
        new()
        {
            Category = category,
            Kind = subject.Kind,
            Namespace = subject.Namespace,
            Name = subject.Name,
            Summary = summary,
            Fix = fix,
            Recovers = recovers,
        };
}
