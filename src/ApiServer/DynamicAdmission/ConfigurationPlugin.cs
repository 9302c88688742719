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
                    written.Key.Kind == Configurations.Policies ? "spec.paramKind" : "spec.paramRef",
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
        if (written.Key.Kind == Configurations.Policies)
            return Configurations.PolicyOf(written).ParamKind is { } own ? Read(own, "", "") : null;
        if (
            written.Key.Kind != Configurations.Bindings
            || Configurations.BindingOf(written) is not { ParamRef: { } reference } binding
        )
            return null;
        var key = new ResourceKey(Configurations.Policies, "", binding.PolicyName);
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
