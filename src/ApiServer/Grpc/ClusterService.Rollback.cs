using Grpc.Core;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Rollback: the objects of a namespace, or one, as they were; one command if they fit, so that nothing is half applied.</summary>
public sealed partial class ClusterService
{
    public override Task<RollbackReply> Rollback(RollbackRequest request, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        if (request.To is null) throw RpcErrors.Invalid("the revision or time to roll back to is required");
        if (request.Namespace.Length == 0 && request.Name.Length == 0) throw RpcErrors.Invalid("name a namespace or an object to roll back");
        var scope = Authorized(context, ScopeOf(request.Kind, request.Name.Length > 0 && request.Namespace.Length == 0 ? Namespace.Default : request.Namespace, request.Name, derived: true));
        RollbackReply reply = new();
        List<string> pinned = [];
        (IReadOnlyList<Rollbacks.Rollback.Step> Steps, Func<Draft, HashSet<ResourceKey>, Rollbacks.Rollback.Decision> Part)? whole = null;
        var write = Write(context, request.RequestId, draft =>
        {
            var earlier = store.PastAt(PointOf(request.To), new(FilterOf(scope.Kind, scope.Namespace, scope.Name).Namespace)); // all kinds: claims and images depend on others
            var then = earlier.State;
            RefuseDerived(scope, draft.State, then);
            pinned.Clear();
            pinned.AddRange(MissingAutomation(earlier));
            Resource Pin(Resource past, Resource? live, Action<string> warn) =>
                images?.AsRolledOut(past, live, then, draft.State, warn) ?? past;
            var (isNamed, last) = (scope.Name.Length > 0, Rollbacks.NamespaceDeletion.StateBefore(store, then, draft.State, scope.Namespace));
            var decision = Rollbacks.Rollback.Decide(then, draft.State, scope.Takes, static () => Guid.NewGuid().ToString(),
                (past, live) => Pin(past, live, pinned.Add), draft.Now, (scope with { Kind = null, Name = "" }).Takes, isNamed, last);
            pinned.AddRange(decision.Rollouts.Values.SelectMany(each => each.Warnings));
            reply = new RollbackReply { ToRevision = then.Revision, Objects = { decision.Steps.Select(Message) }, DataEffects = { decision.Claims.Effects } };
            if (!draft.Caller.IsAdministrator && Rollbacks.Rollback.Decide(then, draft.State, (scope with { Visible = null }).Takes, static () => "",
                    (past, live) => Pin(past, live, static _ => { }), draft.Now, isNamed: isNamed, beforeDeletion: last).Steps.Count(Changes) > decision.Steps.Count(Changes))
                throw new RpcException(new Status(StatusCode.PermissionDenied, $"forbidden: the rollback would change objects that user \"{draft.Caller.Name}\" cannot read; name an object, or choose a later time"));
            draft.Steps.AddRange(decision.WriteSteps());
            whole = (decision.Steps, (later, keys) => Rollbacks.Rollback.Decide(then, later.State, each => keys.Contains(each.Key), static () => Guid.NewGuid().ToString(),
                (past, live) => Pin(past, live, static _ => { }), later.Now, (scope with { Kind = null, Name = "" }).Takes, isNamed, last));
        });
        List<WriteOutcome> outcomes = [];
        try
        {
            outcomes.Add(await pipeline.WriteAsync(write with { DryRun = request.DryRun }, context.CancellationToken));
        }
        catch (CommandTooLargeException large) when (large.CanBeSplit && scope.Name.Length == 0 && whole is var (steps, part))
        {
            // All of it has passed authorization and admission.
            await WriteInPartsAsync(context, Rollbacks.WriteOrder.Of(steps), outcomes, "the rollback is partly done; repeat it with the same point in time to finish it", (draft, keys) =>
            {
                var decision = part(draft, keys);
                reply.DataEffects.AddRange([.. decision.Claims.Effects.Except(reply.DataEffects)]);
                draft.Steps.AddRange(decision.WriteSteps());
            });
        }

        var warnings = outcomes.SelectMany(each => each.Decision.Steps).SelectMany(step => step.Warnings).Distinct().ToList();
        reply.DataEffects.AddRange(warnings.Where(IsLoss));
        Warn(context, outcomes[^1], [.. pinned, .. reply.DataEffects.Where(IsLoss), .. warnings]); // a released client prints only these
        reply.Revision = request.DryRun ? outcomes[^1].Before.Revision : outcomes[^1].Revision;
        return reply;
    });

    static bool Changes(Rollbacks.Rollback.Step step) => step.Action != Rollbacks.Rollback.Action.Left;

    static bool IsLoss(string effect) => effect.StartsWith(VolumeAnnotations.DataWarning, StringComparison.Ordinal);

    /// <summary>Says why a named object is not rolled back, instead of finding nothing to do.</summary>
    static void RefuseDerived(Scope scope, ClusterState now, ClusterState then)
    {
        if (scope.Name.Length == 0) return;
        var key = new ResourceKey(scope.Kind!.StorageName, scope.Namespace, scope.Name); // a name goes with a kind
        var found = now.Find(key) ?? then.Find(key) ?? throw RpcErrors.NotFound(key);
        if (Rollbacks.Rollback.IsUserWritten(found)) return;
        throw RpcErrors.Invalid(found.Metadata.Controller() is { } owner
            ? $"{key} is controlled by {owner.Kind.ToLowerInvariant()}/{owner.Name}; roll that back instead"
            : $"a {scope.Kind.Singular} is managed by the cluster and can't be rolled back");
    }

    static RolledBackObject Message(Rollbacks.Rollback.Step step) => new()
    {
        Action = step.Action switch
        {
            Rollbacks.Rollback.Action.Configured => RolledBackObject.Types.Action.Configured,
            Rollbacks.Rollback.Action.Created => RolledBackObject.Types.Action.Created,
            Rollbacks.Rollback.Action.Deleted => RolledBackObject.Types.Action.Deleted,
            Rollbacks.Rollback.Action.Left => RolledBackObject.Types.Action.Left,
        },
        Before = step.Before?.ToUserMessage(),
        After = step.After?.ToUserMessage(),
        Warning = step.Because,
    };
}
