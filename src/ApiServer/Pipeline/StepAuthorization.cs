using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>Authorizes a request of many objects, one object at a time.</summary>
public static class StepAuthorization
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
            if (step.Key is { } key)
                draft.Authorize(verb, key);
        }
    }

    /// <summary>For a decoder, before it reads the stored object. Update and patch have the same power, so either will do.</summary>
    public static void Authorize(this Draft draft, string verb, ResourceKey key) =>
        Authorization.Require(
            draft.State,
            draft.Caller,
            AccessTo(draft, verb == "update" && draft.Allows("patch", key) ? "patch" : verb, key)
        );

    public static bool Allows(this Draft draft, string verb, ResourceKey key) =>
        Authorization.Allows(draft.State, draft.Caller, AccessTo(draft, verb, key));

    // As over REST, a rule for some names allows no create. No rule can name a kind that is not served.
    static RequestAttributes AccessTo(Draft draft, string verb, ResourceKey key) =>
        draft.Registry.FindByStorageName(key.Kind) is { } kind
            ? new(verb, kind, key.Namespace, verb == "create" ? "" : key.Name)
            : RequestAttributes.Everything;
}
