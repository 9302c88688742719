using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.DynamicAdmission;

/// <summary>Validates webhook configurations, policies and bindings.</summary>
sealed class ConfigurationPlugin : IAdmissionPlugin
{
    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (
            write
            is not {
                Operation: Create or Update,
                Resource: Unstructured
                {
                    Key.Kind: Configurations.Mutating
                        or Configurations.Validating
                        or Configurations.Policies
                        or Configurations.Bindings
                        or Configurations.MutatingPolicies
                        or Configurations.MutatingBindings
                } written
            }
        )
            return write;
        draft.ReportNew(write, ConfigurationRules.Check);

        // A policy's messages can reveal its parameters, so only who may read those can choose them.
        if (
            draft.State.Find(written.Key)?.SameSpecAs(written) != true
            && ParameterAccess(draft, written) is { } access
            && !Authorization.Allows(draft.State, draft.Caller, access)
        )
            draft.Problems.Add(
                new WriteProblem(
                    write.Index,
                    Configurations.IsPolicy(written.Key.Kind) ? "spec.paramKind" : "spec.paramRef",
                    $"Forbidden: user \"{draft.Caller.Name}\" cannot {access}"
                )
                {
                    Key = written.Key,
                }
            );
        return write;
    }

    static RequestAttributes? ParameterAccess(Draft draft, Resource written)
    {
        if (Configurations.IsPolicy(written.Key.Kind))
            return Configurations.PolicyOf(written).ParamKind is { } own ? Read(own, "", "") : null;
        if (
            !Configurations.IsBinding(written.Key.Kind)
            || Configurations.BindingOf(written) is not { ParamRef: { } reference }
        )
            return null;
        var key = Configurations.PolicyKeyOf(written);
        var policy = draft.Steps.Find(step => step.Key == key)?.Resource ?? draft.State.Find(key);
        return Read(
            policy is null ? null : Configurations.PolicyOf(policy).ParamKind,
            reference.Namespace,
            reference.Name
        );

        RequestAttributes Read(ParamKind? wanted, string @namespace, string name) =>
            wanted is not null && draft.Registry.FindByKind(wanted.ApiVersion, wanted.Kind) is { } kind
                ? new("get", kind, @namespace, name)
                : new("get", wanted?.ApiVersion.Split('/') is [var group, _] ? group : "*", "*", @namespace, name);
    }
}
