using Grpc.Core;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Writers;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>The calls that write. Each only says how its request is decoded; the pipeline does the rest.</summary>
public sealed partial class ClusterService
{
    /// <summary>More is a migration, to be done in parts; etcd's default is 128.</summary>
    const int MaxOperations = 10_000;

    public override Task<ApplyReply> Apply(ApplyRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            if (request.Objects.Count == 0)
                throw RpcErrors.Invalid("the request contains no objects");
            var objects = request.Objects.Select(each => each.Memory).ToList();
            List<WriteStep> steps = [];
            var write = Write(context, request.RequestId, draft =>
            {
                ManifestWrites.Apply(draft, objects);
                steps = draft.Steps;
            }) with { DryRun = request.DryRun };
            try
            {
                var outcome = await pipeline.WriteAsync(write, context.CancellationToken);
                return outcome.ToApplyReply(clock.GetUtcNow(), stored: !request.DryRun, VisibleTo(context));
            }
            catch (Store.CommandTooLargeException large) when (large.CanBeSplit)
            {
                return await ApplyInPartsAsync(context, objects, steps);
            }
        });

    public override Task<PatchReply> Patch(PatchRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var (kind, key) = (KindOf(request.Kind), KeyOf(request.Kind, request.Namespace, request.Name));
            var type = request.Type switch
            {
                PatchRequest.Types.Type.Merge => PatchType.Merge,
                PatchRequest.Types.Type.Json => PatchType.Json,
                PatchRequest.Types.Type.Strategic when kind.IsBuiltIn => PatchType.Strategic,
                _ => throw RpcErrors.Invalid($"a {kind.Singular} takes a merge patch or a JSON patch"),
            };
            var patch = JsonBody.Parse(request.Patch.Span, out _);
            var target = new WriteTarget(kind, key.Namespace, key.Name, SystemFields.OrchManager)
            {
                Validation = FieldValidation.Strict,
            };
            var write = Write(context, request.RequestId, draft =>
            {
                var live = draft.State.Find(key) ?? throw RpcErrors.NotFound(key);
                if (draft.IsRepeat) // a JSON patch may not apply twice
                    draft.Add(new Update(live));
                else
                    new DocumentWriter(draft, target).Patch(type, patch);
            }) with { Access = new RequestAttributes("patch", kind, key.Namespace, key.Name), DryRun = request.DryRun };
            var outcome = await pipeline.WriteAsync(write, context.CancellationToken);
            var step = outcome.Decision.Steps[0];
            return new PatchReply
            {
                Resource = (outcome.Stored[0] ?? step.Resource)?.ToUserMessage(),
                Changed = step.Operation is not null,
                Warnings = { step.Warnings },
            };
        });

    public override Task<DeleteReply> Delete(DeleteRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var key = KeyOf(request.Kind, request.Namespace, request.Name);
            if (request is { HasGracePeriodSeconds: true, GracePeriodSeconds: < 0 or > int.MaxValue })
                throw RpcErrors.Invalid(
                    $"invalid grace period {request.GracePeriodSeconds} s; use 0 to {int.MaxValue}"
                );
            var policy = request.PropagationPolicy.Length == 0 ? null : request.PropagationPolicy;
            if (policy is not null && !Deletions.Policies.Contains(policy))
                throw RpcErrors.Invalid(
                    $"unknown propagation policy {policy}; use one of {string.Join(", ", Deletions.Policies)}"
                );
            var delete = Model.State.Delete.Asked(key) with
            {
                Uid = request.Uid.Length == 0 ? null : request.Uid,
                GraceSeconds = request.HasGracePeriodSeconds ? request.GracePeriodSeconds : null,
            };
            var write = Write(context, request.RequestId, draft =>
                draft.Steps.Add(new WriteStep(0, delete) { Propagation = policy })
            );
            var outcome = await pipeline.WriteAsync(write, context.CancellationToken);
            Warn(context, outcome);
            return new DeleteReply { Resource = outcome.Stored[0]?.ToUserMessage() };
        });

    public override Task<ScaleReply> Scale(ScaleRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var key = KeyOf(request.Kind, request.Namespace, request.Name);
            if (request.Replicas < 0)
                throw RpcErrors.Invalid("the number of replicas must not be negative");
            var access = new RequestAttributes("patch", KindOf(request.Kind), key.Namespace, key.Name, "scale");
            var write = Write(context, request.RequestId, draft => DecodeScale(draft, key, request)) with
            {
                Access = Authorization.Allows(store.Current, context.User(), access)
                    ? access
                    : access with
                    {
                        Verb = "update",
                    },
            };
            var outcome = await pipeline.WriteAsync(write, context.CancellationToken);
            Warn(context, outcome);
            return new ScaleReply
            {
                Resource = VisibleTo(context).Shows(key)
                    ? outcome.Stored[0]?.ToUserMessage()
                    : new ResourceMessage
                    {
                        Kind = key.Kind,
                        Namespace = key.Namespace,
                        Name = key.Name,
                    },
            };
        });

    public override Task<TransactReply> Transact(TransactRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            if (request.Operations.Count + request.Compare.Count is var count and > MaxOperations)
                throw RpcErrors.Invalid(
                    $"the transaction has {count} operations and comparisons; at most {MaxOperations} are allowed"
                );
            var write = Write(context, request.RequestId, draft => DecodeTransaction(draft, request)) with
            {
                Preconditions =
                [
                    .. request.Compare.Select(each => new Expect(
                        KeyOf(each.Kind, each.Namespace, each.Name),
                        each.Revision
                    )),
                ],
            };
            var outcome = await pipeline.WriteAsync(write, context.CancellationToken);
            Warn(context, outcome);
            var resources = outcome.Decision.Steps.Select(
                (step, i) => outcome.Stored[i]?.ToUserMessage() ?? Gone(request.Operations[step.Index])
            );
            return new TransactReply { Revision = outcome.Revision, Resources = { resources } };
        });

    static WriteRequest Write(ServerCallContext context, string requestId, Action<Draft> decode) =>
        new(context.User(), Origin.Orch, decode) { RequestId = requestId };

    static void DecodeScale(Draft draft, ResourceKey key, ScaleRequest request)
    {
        var live = draft.State.Find(key) ?? throw RpcErrors.NotFound(key);
        var scale = Model.Workloads.Scale.Of(draft.State, key)
            ?? throw RpcErrors.Invalid(
                $"a {live.Kind.ToLowerInvariant()} can't be scaled; scale a deployment, a statefulset or a replicaset"
            );
        if (request.HasCurrentReplicas && request.CurrentReplicas != scale.Replicas && !draft.IsRepeat)
            throw new RpcException(
                new Status(
                    StatusCode.FailedPrecondition,
                    $"{key} has {scale.Replicas} replicas, not {request.CurrentReplicas}"
                )
            );
        draft.Steps.Add(
            new WriteStep(0, scale.Replicas == request.Replicas ? null : new Update(scale.To(request.Replicas)))
            {
                Resource = live,
            }
        );
    }

    void DecodeTransaction(Draft draft, TransactRequest request)
    {
        foreach (var compared in request.Compare)
            draft.Authorize("get", KeyOf(compared.Kind, compared.Namespace, compared.Name));
        HashSet<ResourceKey> named = [];
        for (var index = 0; index < request.Operations.Count; index++)
        {
            var operation = request.Operations[index];
            ResourceKey? key = null;
            if (operation.OperationCase == TransactOperation.OperationOneofCase.Put)
            {
                key = ManifestWrites.Put(draft, index, operation.Put.Memory);
            }
            else if (operation.Delete is { } gone)
            {
                key = KeyOf(gone.Kind, gone.Namespace, gone.Name);
                draft.Steps.Add(new WriteStep(index, Model.State.Delete.Asked(key.Value)));
            }
            else
            {
                draft.Problems.Add(new WriteProblem(index, "", "is neither a put nor a delete"));
            }

            if (key is { } once && !named.Add(once))
                draft.Problems.Add(
                    new WriteProblem(index, "metadata.name", $"{once} appears twice in the transaction")
                );
        }
    }

    static ResourceMessage Gone(TransactOperation operation) =>
        new()
        {
            Kind = operation.Delete?.Kind ?? "",
            Namespace = operation.Delete?.Namespace ?? "",
            Name = operation.Delete?.Name ?? "",
        };
}
