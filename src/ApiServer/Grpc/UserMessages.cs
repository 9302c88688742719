using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Between the pipeline and the messages of users' gRPC calls.</summary>
public static class UserMessages
{
    /// <summary>The service's endpoint has put the caller there.</summary>
    public static Caller User(this ServerCallContext call) => (Caller)call.GetHttpContext().Items[typeof(Caller)]!;

    /// <summary>The object without the bookkeeping of the Kubernetes API.</summary>
    public static ResourceMessage ToUserMessage(this Resource resource)
    {
        if (resource.Metadata is { ManagedFields.Count: > 0 } or { ChangeIndex: not null })
            resource = resource with { Metadata = resource.Metadata with { ManagedFields = [], ChangeIndex = null } };
        var message = resource.ToMessage();
        if (!ExactValues.MayBeIn(message.Json.Span))
            return message;
        var json = JsonNode.Parse(message.Json.Span)!.AsObject(); // a record is an object
        ExactValues.Resolve(json, FieldTable.Of(resource), apply: false);
        message.Json = ByteString.CopyFromUtf8(json.ToJsonString());
        return message;
    }

    /// <param name="stored">False shows the objects as they were decided, for a dry run.</param>
    public static ApplyReply ToApplyReply(
        this WriteOutcome outcome,
        DateTimeOffset now,
        bool stored,
        Visibility visible
    ) =>
        new()
        {
            Rollouts =
            {
                RolloutMessages
                    .Of(outcome.Before, outcome.Decision.Operations, now)
                    .Where(each => visible.Shows(new ResourceKey(each.Kind, each.Namespace, each.Name))),
            },
            Objects =
            {
                outcome.Decision.Steps.Select(
                    (step, i) =>
                        new AppliedObject
                        {
                            Action = ActionOf(step),
                            Resource = ((stored ? outcome.Stored[i] : null) ?? step.Resource)?.ToUserMessage(),
                            Warnings = { step.Warnings },
                        }
                ),
            },
        };

    static AppliedObject.Types.Action ActionOf(WriteStep step) =>
        step.Operation switch
        {
            Create => AppliedObject.Types.Action.Created,
            null => AppliedObject.Types.Action.Unchanged,
            _ => AppliedObject.Types.Action.Configured,
        };
}
