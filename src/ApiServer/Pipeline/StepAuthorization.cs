using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>Authorizes a request of many objects, one step at a time.</summary>
static class StepAuthorization
{
    public static void Require(Draft draft)
    {
        foreach (var step in draft.Steps)
        {
            var verb = step.Operation switch
            {
                Create => "create",
                Delete => "delete",
                null => "get",
                _ => "update",
            };
            if (step.Key is { } key && draft.Registry.FindByStorageName(key.Kind) is { } kind)
                Authorization.Require(
                    draft.State,
                    draft.Caller,
                    new RequestAttributes(verb, kind, key.Namespace, key.Name)
                );
        }
    }
}
