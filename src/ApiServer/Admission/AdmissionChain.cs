using Orchestrator.Manifests;
using Orchestrator.Manifests.Merging;
using Orchestrator.Manifests.Validation;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Routes;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.ApiServer.Admission;

/// <summary>What admission needs besides the state. It has no effects of its own.</summary>
public sealed record AdmissionContext(Func<string> NewUid, Ipv6Plan? Ipv6 = null, INodeMembership? Members = null)
{
    public IReadOnlyList<IAdmissionPlugin> Plugins { get; init; } = [];
}

/// <summary>A draft after admission. With any problem nothing is written.</summary>
public sealed record Decision(IReadOnlyList<WriteStep> Steps, IReadOnlyList<WriteProblem> Problems)
{
    public IReadOnlyList<Operation> Operations { get; } = [.. Steps.SelectMany(OperationsOf)];

    static IEnumerable<Operation> OperationsOf(WriteStep step) =>
        step switch
        {
            { Operation: Create create, Dependents: [_, ..] } =>
            [
                .. step.Before,
                create,
                .. step.Dependents.Select(each => new Create(
                    each.Metadata.OwnerReferences is [] ? each.WithOwners([Owners.ReferenceTo(create.Resource)]) : each
                )),
            ],
            { Operation: { } own } => step.Before.Append(own),
            _ => step.Before,
        };
}

/// <summary>Mutates and validates every write, whichever API or controller it comes from.</summary>
public sealed class AdmissionChain
{
    readonly Draft _draft;
    readonly AdmissionContext _context;
    readonly List<WriteProblem> _problems;

    /// <summary>
    /// With the namespaces, ServiceAccounts, LimitRanges and classes of the request, which hold for all of its objects.
    /// </summary>
    readonly ClusterState _policies;

    /// <summary>With the Services of the steps so far, so that no two get one address.</summary>
    ClusterState _services;

    internal AdmissionChain(Draft draft, AdmissionContext context)
    {
        (_draft, _context, _problems, _services) = (draft, context, draft.Problems, draft.State);
        _policies = draft
            .Steps.Select(step => step.Resource)
            .Where(resource =>
                resource is LimitRange or PriorityClass or StorageClass
                || resource?.Key.Kind == PodIdentity.AccountKind
                || (resource?.Key.Kind == RuntimeClass.StorageName && RuntimeClassValidation.Check(resource).Count == 0)
                || (resource is Namespace && draft.State.Find(resource.Key) is null)
            )
            .Aggregate(draft.State, (state, resource) => state.With(resource!)); // matched above
    }

    public static Decision Admit(Draft draft, AdmissionContext context)
    {
        var chain = new AdmissionChain(draft, context);
        if (draft.Origin == Origin.Controller)
            return new Decision([.. draft.Steps.Select(chain.MutatePod)], []);
        var steps = draft.Steps.Select(step => chain.Admit(VersionSkew.Check(draft, step))).ToList();
        steps = QuotaAdmission.Admit(draft, chain._policies, steps);
        var routes = chain.CheckRoutes(steps);
        return new Decision(AdmissionWarnings.Add(draft.State, chain._policies, routes, steps), chain._problems);
    }

    /// <summary>For the one object of a controller's draft, which mutating webhooks may have changed.</summary>
    /// <param name="planned">As the controller made it. Only what is invalid beyond that counts.</param>
    internal static Decision AdmitPlanned(Draft draft, AdmissionContext context, Resource planned)
    {
        var (chain, step) = (new AdmissionChain(draft, context), draft.Steps[0]);
        if (step.WasReviewed)
        {
            step = chain.MutatePod(step);
            chain.Report(step, planned.Key, Check(step.Resource!).Except(Check(planned))); // it is a create
        }

        if (step.Resource is Pod pod)
            chain.Report(
                step,
                pod.Key,
                context
                    .Plugins.Select(each => each.RejectControllerPod(draft.State, pod))
                    .OfType<string>()
                    .Select(why => ("", (ErrorMessage)why))
            );
        return new Decision([step], draft.Problems);

        IEnumerable<(string, ErrorMessage)> Check(Resource each) =>
            new ObjectRules(Namespaced: true, AsUpstream: true)
                .CheckCreate(each)
                .Concat(each is Pod limited ? PodAdmission.Check(draft.State, limited) : []);
    }

    /// <summary>The mutations that webhooks get to see. Admission runs them again.</summary>
    internal WriteStep Mutate(WriteStep step) =>
        MutatePod(_draft.Origin == Origin.Controller ? step : MutateByPlugins(step));

    WriteStep MutateByPlugins(WriteStep step) =>
        _context.Plugins.Aggregate(step, (each, plugin) => plugin.Mutate(_draft, each));

    WriteStep MutatePod(WriteStep step) =>
        step.Operation is Create { Resource: Pod pod }
            ? step with
            {
                Operation = new Create(PodAdmission.Mutate(_policies, pod)),
            }
            : step;

    WriteStep Admit(WriteStep step) =>
        _context.Plugins.Aggregate(AdmitOperation(MutateByPlugins(step)), (each, plugin) =>
            plugin.Validate(_draft, each)
        );

    WriteStep AdmitOperation(WriteStep step)
    {
        if (step.Operation is Delete delete)
            return AdmitDelete(step, delete);
        if (step.Resource is not { } resource)
            return step;
        var rules = RulesFor(step, resource);
        if (step.Operation is Create)
            step = step with { Operation = new Create(AdmitCreate(step, resource, rules)) };
        else if (step.Operation is Update)
            step = step with { Operation = SystemFields.WithGeneration(_draft, AdmitUpdate(step, resource, rules)) };
        else if (step.NeedsWarnings)
            rules.Check(resource); // an unchanged object is not rejected
        return rules.Warnings is [_, ..] found ? step with { Warnings = [.. step.Warnings, .. found] } : step;
    }

    Resource AdmitCreate(WriteStep step, Resource wanted, ObjectRules rules)
    {
        var created = SystemFields.ForCreate(_draft, wanted, _context.NewUid());
        CheckNamespace(step, created);
        created = created switch
        {
            Pod pod => PodAdmission.Mutate(_policies, pod),
            PersistentVolumeClaim claim when step.IsRestored => claim.Unbound(),
            PersistentVolumeClaim claim => VolumeChoice.WithDefaultClass(_policies, claim).Unbound(),
            ReplicationController controller => controller.WithDefaultSelector(),
            PersistentVolume volume => volume with
            {
                Status = new() { Phase = VolumeChoice.PhaseOf(_draft.State, volume) },
            },
            _ => created,
        };
        var invalid = step.IsRestored ? [] : rules.CheckCreate(created);
        var limited = created is Pod admitted ? PodAdmission.Check(_policies, admitted).ToList() : [];
        // Where a LimitRange's default made the pod invalid, its message says so.
        Report(
            step,
            created.Key,
            invalid.Select(each =>
                limited.Find(other => other.Path == each.Path) is { Path: not null } better ? better : each
            )
        );
        Report(
            step,
            created.Key,
            limited.Where(each => invalid.All(other => other.Path != each.Path)),
            ProblemKind.Forbidden
        );
        return invalid.Count == 0 ? Allocate(step, created) : created;
    }

    Resource AdmitUpdate(WriteStep step, Resource wanted, ObjectRules rules)
    {
        if (_draft.State.Find(wanted.Key) is not { } live)
            return wanted; // the state machine rejects it
        Report(step, wanted.Key, Apply.OfClaim(wanted, live));
        var updated = Allocate(step, SystemFields.ForUpdate(_draft, step, wanted, live));
        var invalid = step.IsRestored
            ? Apply.Fixed(updated, live)
            : rules.CheckUpdate(updated, live, _draft.Access?.Subresource ?? "");
        Report(step, wanted.Key, invalid);
        return updated;
    }

    WriteStep AdmitDelete(WriteStep step, Delete delete)
    {
        var key = delete.Key;
        if (key.Kind == Namespace.KindName && Deletions.IsProtected(key.Name, _draft.Origin))
            Report(
                step,
                key,
                [
                    (
                        "",
                        _draft.Origin == Origin.Kubernetes
                            ? "this namespace may not be deleted"
                            : $"namespace {key.Name} is a system namespace and can't be deleted"
                    ),
                ],
                ProblemKind.Forbidden
            );
        if (key.Kind == Service.KindName)
            _services = _services.Without(key);
        return Deletions.Admit(_draft, step, delete, _context.Members);
    }

    /// <returns>The state with the routes of the request; null if that has no Ingress.</returns>
    ClusterState? CheckRoutes(List<WriteStep> steps)
    {
        var written = steps.FindAll(step => step.Operation is Create or Update);
        var requested = written.ConvertAll(step => step.Resource!); // both have one
        var applied = requested.Exists(each => each is Ingress) ? BlockWarnings.Applied(_draft.State, requested) : null;
        var problems = RouteAdmission.Check(_draft.State, requested, applied);
        foreach (var same in problems.GroupBy(each => each.Key, each => ("spec", (ErrorMessage)each.Problem)))
            Report(written.First(step => step.Key == same.Key), same.Key, same, ProblemKind.Forbidden);
        return applied;
    }

    void CheckNamespace(WriteStep step, Resource created)
    {
        if (created.Namespace is not { Length: > 0 } name)
            return;
        var home = _policies.Find<Namespace>(Namespace.KindName, "", name);
        if (home is null)
            Reject(
                $"namespace {name} not found; create it first, or in the same manifest",
                ProblemKind.MissingNamespace
            );
        else if (home.IsBeingDeleted())
            Reject(
                $"namespace {name} is terminating and accepts no new objects; wait until it is deleted",
                ProblemKind.TerminatingNamespace
            );

        void Reject(string message, ProblemKind kind) =>
            Report(step, created.Key, [("metadata.namespace", message)], kind);
    }

    Resource Allocate(WriteStep step, Resource resource)
    {
        if (resource is not Service service)
            return resource;
        var stored = _services.Find(service.Key) as Service;
        var (allocated, problems) = ServiceNumbers.Given(_services, service, stored, _context.Ipv6);
        Report(step, service.Key, problems);
        _services = _services.With(allocated);
        return allocated;
    }

    ObjectRules RulesFor(WriteStep step, Resource resource) =>
        new(
            _draft.Registry.FindByStorageName(resource.Key.Kind)?.Namespaced ?? resource.Namespace.Length > 0,
            AsUpstream: step.IsWhole
        )
        {
            Warnings = step.NeedsWarnings ? [] : null,
        };

    void Report(
        WriteStep step,
        ResourceKey key,
        IEnumerable<(string Path, ErrorMessage Message)> found,
        ProblemKind kind = ProblemKind.Invalid
    ) =>
        _problems.AddRange(
            InputLimits
                .Reported(found)
                .Select(each => new WriteProblem(step.Index, each.Path, each.Message, kind) { Key = key })
        );
}
