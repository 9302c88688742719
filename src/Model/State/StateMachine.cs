using System.Collections.Immutable;
using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;

namespace Orchestrator.Model.State;

/// <summary>
/// The one function that changes the cluster's state. Total and deterministic: the same commands in the same order give the same state on
/// every server, and no command throws.
/// </summary>
public static class StateMachine
{
    public static Transition Apply(ClusterState state, Command command)
    {
        if (state.Answers.Of(command.RequestId) is { } earlier) return new Transition(state, earlier, []);
        if (FencedOff(state, command.Fence) is { } fenced) return Refuse(state, command, fenced);

        var revision = state.Revision + 1;
        var next = state;
        var changes = ImmutableArray.CreateBuilder<Change>(command.Operations.Count);
        var resources = new List<Resource?>(command.Operations.Count);
        foreach (var operation in command.Operations)
        {
            var version = new Version(revision, command.Indexed ? changes.Count : 0);
            var step = operation switch
            {
                Create create => Created(next, create, command, version),
                Update update => Updated(next, update, version),
                UpdateStatus update => StatusUpdated(next, update, version),
                Delete delete => Deleted(next, delete, command, version),
                Bind bind => Bound(next, bind, command, version),
                OpenSession open => SessionOpened(next, open, command, version),
                Expect expect => Expected(next, expect),
                ClaimLeadership claim => Step.To(next with { LeaderEpoch = revision, Leader = claim.Server }),
                _ => throw new System.Diagnostics.UnreachableException($"no rule for {operation.GetType().Name}"),
            };
            if (step.Refused is { } refused) return Refuse(state, command, refused);
            if (step.Key is { } key)
            {
                var before = next.Find(key);
                var after = step.Stored ?? step.Next!.Find(key);
                if (!ReferenceEquals(before, after)) changes.Add(new Change(revision, key, before, after, command.Author));
                resources.Add(after);
            }

            next = step.Next!; // a step that is not refused has a next state
        }

        var changed = !ReferenceEquals(next, state);
        var result = new Applied(changed ? revision : state.Revision, resources);
        next = next with { Revision = result.Revision, Answers = next.Answers.With(command.RequestId, result with { Resources = [] }) };
        return new Transition(next, result, changes.DrainToImmutable());
    }

    static Transition Refuse(ClusterState state, Command command, ApplyResult result) =>
        new(state with { Answers = state.Answers.With(command.RequestId, result) }, result, []);

    static Fenced? FencedOff(ClusterState state, Fence? fence)
    {
        if (fence?.LeaderEpoch is { } epoch && epoch != state.LeaderEpoch)
            return new Fenced($"written by the leader of epoch {epoch}, but {state.Leader} is the leader since {state.LeaderEpoch}");
        if (fence?.Session is not { } session) return null;
        var node = state.Find<Node>(Node.KindName, "", session.Node);
        if (node is null) return new Fenced($"node {session.Node} is not part of the cluster");
        return node.Status.SessionEpoch == session.Epoch
            ? null
            : new Fenced($"written in session {session.Epoch} of node {session.Node}, whose current session is {node.Status.SessionEpoch}");
    }

    static Step Created(ClusterState state, Create create, Command command, Version version)
    {
        var resource = create.Resource;
        if (state.Find(resource.Key) is not null) return Step.Refuse(new AlreadyExists(resource.Key));
        if (resource.Namespace.Length > 0 && state.Find<Namespace>(Namespace.KindName, "", resource.Namespace) is { } home && home.IsBeingDeleted())
            return Step.Refuse(new Conflict(resource.Key, 0, 0, $"namespace {resource.Namespace} is terminating and accepts no new objects"));
        if (resource is Service service && state.Claims.HeldByAnother(service) is { } holder) return Step.Refuse(Taken(resource.Key, holder));
        return Stored(state, resource with
        {
            Metadata = resource.Metadata with { Generation = 1, CreationTimestamp = command.Time, DeletionTimestamp = null },
        }, version);
    }

    static Step Updated(ClusterState state, Update update, Version version)
    {
        var resource = update.Resource;
        if (Checked(state, resource, out var stored) is { } refused) return Step.Refuse(refused);
        var sameSpec = resource.SameSpecAs(stored!);
        if (!sameSpec && resource is Service service && state.Claims.HeldByAnother(service) is { } holder) return Step.Refuse(Taken(resource.Key, holder));
        var next = update.Verbatim ? resource : resource.WithStatusOf(stored!);
        if (sameSpec) next = next.WithSpecOf(stored!); // shared, so that the history holds it once
        next = next with
        {
            Metadata = next.Metadata with
            {
                Uid = stored!.Metadata.Uid,
                CreationTimestamp = stored.Metadata.CreationTimestamp,
                DeletionTimestamp = stored.Metadata.DeletionTimestamp,
                DeletionGracePeriodSeconds = stored.Metadata.DeletionGracePeriodSeconds,
                Generation = update.Verbatim ? resource.Metadata.Generation : sameSpec ? stored.Metadata.Generation : stored.Metadata.Generation + 1,
                ResourceVersion = stored.Metadata.ResourceVersion,
                ChangeIndex = stored.Metadata.ChangeIndex,
            },
        };
        if (Deletion.IsFinalized(state, stored, next)) return Step.To(state.Without(stored.Key), stored.Key);
        if (update.Verbatim && (next.ApiVersion != stored.ApiVersion || !next.SameStatusAs(stored))) return Stored(state, next, version);
        return sameSpec && ModelJson.Same(next.Metadata, stored.Metadata) && SameOtherFields(next, stored) ? Step.To(state, stored.Key) : Stored(state, next, version);
    }

    static bool SameOtherFields(Resource next, Resource stored) =>
        next is Unstructured || ReferenceEquals(next.OtherFields, stored.OtherFields) || ModelJson.Same(next.OtherFields, stored.OtherFields);

    static Conflict Taken(ResourceKey key, ResourceKey holder) => new(key, 0, 0, $"its cluster IP or one of its nodePorts is already allocated to {holder}");

    static Step StatusUpdated(ClusterState state, UpdateStatus update, Version version)
    {
        if (Checked(state, update.Resource, out var stored) is { } refused) return Step.Refuse(refused);
        if (update.WithMetadata)
        {
            var sent = update.Resource.Metadata;
            var metadata = stored!.Metadata with { Labels = sent.Labels, Annotations = sent.Annotations, ManagedFields = sent.ManagedFields };
            if (!ModelJson.Same(metadata, stored.Metadata)) return Stored(state, stored.WithStatusOf(update.Resource) with { Metadata = metadata }, version);
        }

        return stored!.SameStatusAs(update.Resource) ? Step.To(state, stored.Key) : Stored(state, stored.WithStatusOf(update.Resource), version);
    }

    static Step Deleted(ClusterState state, Delete delete, Command command, Version version)
    {
        var stored = state.Find(delete.Key);
        if (stored is null || (delete.Uid is not null && stored.Metadata.Uid != delete.Uid)) return Step.Refuse(new NotFound(delete.Key));
        return Deletion.Apply(state, stored, delete, command.Time) switch
        {
            null => Step.To(state.Without(delete.Key), delete.Key),
            var marked => ReferenceEquals(marked, stored) ? Step.To(state, delete.Key) : Stored(state, marked, version),
        };
    }

    static Step Expected(ClusterState state, Expect expect)
    {
        var current = state.Find(expect.Key)?.Metadata.Revision() ?? 0;
        return current == expect.Revision ? Step.To(state) : Step.Refuse(new Conflict(expect.Key, expect.Revision, current, (expect.Revision, current) switch
        {
            (0, _) => $"it already exists, at revision {current}",
            (_, 0) => $"it does not exist, but revision {expect.Revision} was expected",
            _ => $"it is at revision {current}, not {expect.Revision}",
        }));
    }

    static Step Bound(ClusterState state, Bind bind, Command command, Version version)
    {
        if (state.Find(bind.Pod) is not Pod pod || pod.Metadata.Uid != bind.Uid) return Step.Refuse(new NotFound(bind.Pod));
        var node = new ResourceKey(Node.KindName, "", bind.Node);
        if (state.Find(node) is null) return Step.Refuse(new NotFound(node));
        if (pod.Spec.NodeName is { } present)
            return Step.Refuse(new Conflict(bind.Pod, 0, pod.Metadata.Revision(), $"it is already bound to {present}"));
        if (pod.IsBeingDeleted()) return Step.Refuse(new Conflict(bind.Pod, 0, pod.Metadata.Revision(), "it is being deleted"));
        if (bind.Seen is { } seen && seen != pod.Metadata.Revision()) return Step.Refuse(new Conflict(bind.Pod, seen, pod.Metadata.Revision(), "it was modified concurrently"));
        var scheduled = new Condition { Type = PodConditions.PodScheduled, Status = ConditionStatus.True, LastTransitionTime = command.Time };
        return Stored(state, pod with
        {
            Metadata = bind.Devices.Count == 0 ? pod.Metadata : pod.Metadata with { Annotations = WithDevices(pod.Metadata.Annotations, bind.Devices) },
            Spec = pod.Spec with { NodeName = bind.Node },
            Status = pod.Status with { Conditions = pod.Status.Conditions.With(scheduled) },
        }, version);
    }

    static Dictionary<string, string> WithDevices(IReadOnlyDictionary<string, string> annotations, IReadOnlyList<int> devices) =>
        new(annotations) { [Pod.DevicesAnnotation] = string.Join(',', devices) };

    static Step SessionOpened(ClusterState state, OpenSession open, Command command, Version version)
    {
        var said = open.Node;
        var status = said.Status with { SessionEpoch = version.Revision };
        if (state.Find(said.Key) is not Node stored)
        {
            return Stored(state, said with
            {
                Status = status,
                Metadata = said.Metadata with { Generation = 1, CreationTimestamp = command.Time },
            }, version);
        }

        var labels = new Dictionary<string, string>(stored.Metadata.Labels);
        foreach (var (name, value) in said.Metadata.Labels) labels[name] = value;
        return Stored(state, stored with
        {
            Metadata = stored.Metadata with { Labels = labels },
            Status = status with { Conditions = stored.Status.Conditions, Bindings = stored.Status.Bindings },
        }, version);
    }

    static Step Stored(ClusterState state, Resource resource, Version version)
    {
        var stored = resource with
        {
            Metadata = resource.Metadata with { ResourceVersion = version.Revision.ToString(CultureInfo.InvariantCulture), ChangeIndex = version.Index > 0 && resource is not Record ? version.Index : null },
        };
        return Step.To(state.With(stored), stored.Key) with { Stored = stored };
    }

    static ApplyResult? Checked(ClusterState state, Resource resource, out Resource? stored)
    {
        stored = state.Find(resource.Key);
        if (stored is null || (resource.Metadata.Uid is { } uid && uid != stored.Metadata.Uid)) return new NotFound(resource.Key);
        var seen = resource.Metadata.Revision();
        return seen != 0 && seen != stored.Metadata.Revision()
            ? new Conflict(resource.Key, seen, stored.Metadata.Revision(), "it was modified concurrently; read it again and repeat the change")
            : null;
    }

    /// <summary>A revision, and a position among its changes.</summary>
    readonly record struct Version(long Revision, int Index);

    /// <summary>The state after one operation, or why the whole command is refused.</summary>
    readonly record struct Step(ClusterState? Next, ResourceKey? Key, ApplyResult? Refused, Resource? Stored = null)
    {
        public static Step To(ClusterState next, ResourceKey? key = null) => new(next, key, null);

        public static Step Refuse(ApplyResult because) => new(null, null, because);
    }
}

/// <summary>What a command did.</summary>
/// <param name="Changes">The objects that changed, in the order of the command's operations.</param>
public sealed record Transition(ClusterState Next, ApplyResult Result, ImmutableArray<Change> Changes);
