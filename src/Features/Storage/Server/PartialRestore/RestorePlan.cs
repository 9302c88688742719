using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;
using Orchestrator.Registry;
using static Orchestrator.Contracts.BackupItem.Types;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>What a restore does with one object. Its operations are committed together.</summary>
sealed record RestoreStep(Outcome Outcome, Resource Object, string Note, params IReadOnlyList<Operation> Operations)
{
    /// <summary>The object in the cluster, if it differs.</summary>
    public Resource? Live { get; init; }

    /// <summary>Those of the object that it creates.</summary>
    public IReadOnlyList<Resource> Dependents { get; init; } = [];
}

/// <summary>Decides what a partial restore writes. It deletes nothing, and finds nothing to do once it is applied. Pure.</summary>
sealed class RestorePlan
{
    const string AccountUid = "kubernetes.io/service-account.uid";

    readonly BackupView _view;
    readonly PartialRestoreRequest _request;
    readonly Func<string> _newUid;
    readonly DateTimeOffset _time;
    readonly ClusterState _withImages;
    readonly WithdrawnAccess _access;

    public RestorePlan(
        BackupView view,
        PartialRestoreRequest request,
        Ipv6Plan? ipv6,
        Func<string> newUid,
        DateTimeOffset time,
        ClusterState? beforeDeletion = null
    )
    {
        _access = new(view.Then, view.Now, beforeDeletion);
        (_view, _request, _newUid, _time) = (view, request, newUid, time);
        _withImages = request.SkipImages ? view.Now : SavedImage.Assumed(view);
        Claims = new(view, request, newUid);
        var selected = view.Saved();

        // A workload brings its claims: a StatefulSet would create them again, empty.
        var claims = selected.SelectMany(each => ClaimPlacement.ClaimsOf(view.Then, each)).ToList();
        claims.ForEach(view.RequireSaved);
        var steps = selected
            .UnionBy(claims, each => each.Key)
            .OrderBy(Rank)
            .SelectMany(WithoutWithdrawnAccess)
            .ToList();
        var services = RestoredService
            .Allocate(
                [
                    .. steps
                        .SelectMany(step => step.Operations)
                        .OfType<Create>()
                        .Select(each => each.Resource)
                        .OfType<Service>(),
                ],
                view.Now,
                ipv6
            )
            .ToDictionary(each => each.Key);
        Steps = steps.ConvertAll(step =>
            services.TryGetValue(step.Object.Key, out var service)
                ? step with
                {
                    Operations = [new Create(service)],
                }
                : step
        );

        RegistryIndex index = new(view.Now);
        Images =
        [
            .. SavedImage
                .Of(
                    view,
                    Steps
                        .Where(step => step.Outcome != Outcome.Skip)
                        .SelectMany(step => step.Dependents.Prepend(step.Object))
                )
                .Where(image => index.Resolve(image.Repository, image.Reference) is null),
        ];
    }

    /// <summary>In the order in which they must be written.</summary>
    public IReadOnlyList<RestoreStep> Steps { get; }

    /// <summary>Those that the registry lacks.</summary>
    public IReadOnlyList<SavedImage> Images { get; }

    public ClaimPlan Claims { get; }

    public List<string> Warnings { get; } = [];

    bool IsCopy => _request.TargetNamespace != _view.Selection.Namespace;

    /// <summary>A large restore takes several transactions, so whatever starts pods comes after what they need.</summary>
    static int Rank(Resource resource) =>
        resource switch
        {
            Namespace => 0,
            LimitRange or ResourceQuota or { Key.Kind: PodIdentity.AccountKind } => 1,
            PersistentVolumeClaim => 2,
            _ when WorkloadTraits.IsWorkload(resource) => 5,
            Unstructured => 4,
            _ => 3,
        };

    IEnumerable<RestoreStep> WithoutWithdrawnAccess(Resource saved)
    {
        var (allowed, withheld) = _view.Selection.Name is "" ? _access.Limit(saved) : (saved, null);
        // An existing namespace that gets a copy has its own users.
        if (
            _view.Selection.Name is ""
            && IsCopy
            && allowed is Unstructured { Namespace: not "" }
            && DataOwners.IdOf(_view.Now, _request.TargetNamespace) is not null
            && _access.Limit(NamespaceCopy.Of(allowed, allowed.Namespace, _request.TargetNamespace, _ => { })).Withheld
                is { } inTarget
        )
            (allowed, withheld) = (null, inTarget);
        if (IsCopy && allowed is Namespace)
            allowed = DataOwners.With(allowed, DataOwners.Inherit, null);
        if (withheld is not null)
            yield return new(Outcome.Skip, saved, $"{withheld}; restore it by name to do that");
        if (allowed is not null)
            yield return Decide(allowed);
    }

    // A copy is a new owner of data.
    Resource Anew(Resource wanted) =>
        Rollback.Anew(wanted, _newUid(), _time) is var created && IsCopy && created is Namespace
            ? DataOwners.With(created, DataOwners.Owner, null)
            : created;

    RestoreStep Decide(Resource saved)
    {
        if (WhySkipped(saved) is { } why)
            return new(Outcome.Skip, saved, why);
        List<string> notes = [];
        var wanted = IsCopy
            ? NamespaceCopy.Of(saved, _view.Selection.Namespace, _request.TargetNamespace, notes.Add)
            : saved;
        _view.RequireLive(wanted.Key);
        if (IsCopy && wanted is Namespace home)
            wanted = CopyTarget.Isolated(home);
        if (wanted is PersistentVolumeClaim claim)
            return Claims.Decide((PersistentVolumeClaim)saved, claim);
        var live = _view.Now.Find(wanted.Key);
        if (
            wanted is Secret { Type: SecretTypes.ServiceAccountToken } token
            && token.Metadata.Annotations.ContainsKey(AccountUid)
        )
            wanted = live ?? WithoutToken(token);
        wanted = wanted is Service service
            ? RestoredService.Fit(service, _view.Now, notes.Add)
            : RolledOutImages.Pin(wanted, live, _view.Then, _withImages, Warnings.Add);
        var note = string.Join("; ", notes);
        if (live is not null)
            return Existing(Confinement.Keep(wanted, live), live, note);
        Warnings.AddRange(
            from volume in WorkloadTraits.PodSpecOf(wanted)?.Volumes ?? []
            where volume.HostPath is not null
            select $"{wanted.Key}: host path {volume.HostPath?.Path} is not restored; its pods use what is on their node"
        );
        if (IsTiedToRestoringVolume(saved))
            return new(Outcome.Defer, wanted, "its pods are tied to a node, so it is created after its data is back");

        // Dependents skip admission, which they passed only under the policies of their own namespace.
        var rollout = RestoredRollout.Of(
            saved,
            _view.Then,
            IsCopy ? ClusterState.Empty : _view.Now,
            each => !IsCopy && _view.MayReadSaved(each),
            set => RolledOutImages.Pin(set, null, _view.Then, _withImages, Warnings.Add),
            _newUid
        );
        Warnings.AddRange(rollout.Warnings);
        return new(Outcome.Create, wanted, note, new Create(Anew(wanted))) { Dependents = rollout.Dependents };
    }

    RestoreStep Existing(Resource wanted, Resource live, string note)
    {
        if (live.Metadata.DeletionTimestamp is not null)
            return new(Outcome.Skip, wanted, "it is being deleted; restore again when it is gone");
        if (Rollback.SaysTheSame(live, wanted))
            return new(Outcome.Unchanged, wanted, "");
        var updated = Rollback.InPlaceOf(live, wanted);
        var obstacle =
            live is Pod || Apply.Fixed(updated, live).Any()
                ? "it differs in fields that can't be changed; delete it, and restore again"
            : !_request.Overwrite ? "it differs; --overwrite replaces it"
            : null;
        return obstacle is null
            ? new(Outcome.Overwrite, wanted, note, new Update(updated)) { Live = live }
            : new(Outcome.Skip, wanted, obstacle) { Live = live };
    }

    string? WhySkipped(Resource saved) =>
        saved switch
        {
            _ when IsCopy && NamespaceCopy.WhySkipped(saved, isNamed: _view.Selection.Kind is not "") is { } why => why,
            Unstructured when _view.Registry.FindFor(saved) is null =>
                "its kind is not defined; restore again once its CustomResourceDefinition exists",
            Job job when job.IsFinished() && _view.Selection.Name is "" =>
                "it had finished; restore it by name to run it again",
            Pod pod when pod.IsTerminal() && _view.Selection.Name is "" =>
                "it had finished; restore it by name to run it again",
            Secret { Type: Rollback.HelmRelease } when HasOtherHistory(saved) =>
                "Helm has other records of this release now",
            _ => null,
        };

    // Two histories of one release must not be mixed. Equal records are from an interrupted restore.
    bool HasOtherHistory(Resource record) =>
        _view
            .Now.In<Secret>(Secret.KindName, record.Namespace)
            .Any(each =>
                each.Type == Rollback.HelmRelease
                && each.Metadata.Labels.GetValueOrDefault("name") == record.Metadata.Labels.GetValueOrDefault("name")
                && _view.Then.Find(each.Key)?.SameSpecAs(each) != true
            );

    // A VolumeRestore fails rather than restart such pods.
    bool IsTiedToRestoringVolume(Resource saved) =>
        (saved is DaemonSet || (saved is not Pod && WorkloadTraits.PodSpecOf(saved)?.NodeName is not null))
        && ClaimPlacement
            .ClaimsOf(_view.Then, saved)
            .Any(claim => Claims.Restores.Exists(each => each.Spec.ClaimName == claim.Name));

    // The saved token is revoked, or in a copy has the original's rights. The cluster issues a new one.
    static Secret WithoutToken(Secret secret) =>
        secret with
        {
            Data = secret.Data.Where(each => each.Key != "token").ToDictionary(),
            Metadata = secret.Metadata with
            {
                Annotations = secret.Metadata.Annotations.Where(each => each.Key != AccountUid).ToDictionary(),
            },
        };
}
