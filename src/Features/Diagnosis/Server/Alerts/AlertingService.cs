using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>The API of <c>orch alert</c>, and the servers' part of <c>orch status</c>.</summary>
sealed class AlertingService(
    ClusterStore store,
    RequestPipeline pipeline,
    ClusterChecks checks,
    ControlPlaneOptions options,
    TimeProvider clock
) : Alerting.AlertingBase
{
    /// <summary>Each is read in every evaluation.</summary>
    const int MaxReceivers = 16,
        MaxSilences = 100;

    /// <summary>Longer than Alertmanager's default group_wait, or it would notify nobody of a test.</summary>
    static readonly TimeSpan TestExpiry = TimeSpan.FromMinutes(2);

    public override Task<AlertReceiver> AddReceiver(AddReceiverRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var (url, format) = AlertRequests.Destination(request);
            context.User().Audit?.Annotate("orchestrator/receiver", request.Name);
            var state = await store.ReadAsync(context.CancellationToken);
            var record = AlertRecords.ReceiverPrefix + request.Name;
            var old = state.Read<Receiver>(record);
            if (old is null && state.Records(AlertRecords.ReceiverPrefix).Count() >= MaxReceivers)
                throw Rejected($"a cluster has at most {MaxReceivers} receivers");
            var secret = ReceiverSecret.Create(request.Name, url);
            Operation saveUrl = state.Find(secret.Key) switch
            {
                null => new Create(secret),
                Secret { Type: SecretTypes.AlertReceiver } stored => new Update(stored with { Data = secret.Data }),
                _ => throw Rejected($"{secret.Key} exists and is not a receiver's; choose another name"),
            };
            var same =
                old?.Format == format
                && old.Cluster == request.Cluster
                && ReceiverSecret.UrlOf(state, old)?.AbsoluteUri == url.AbsoluteUri
                    ? old
                    : null;
            Receiver receiver = new(
                request.Name,
                same?.Id ?? $"{Guid.NewGuid():N}",
                format,
                ReceiverSecret.Digest(secret)
            )
            {
                SendsLogs = request.Logs,
                Cluster = request.Cluster,
                Failure = same?.Failure,
            };
            await WriteAsync(context, [saveUrl, state.Put(record, receiver)]);
            return AlertMessages.Of(receiver);
        });

    public override Task<AlertingDone> RemoveReceiver(AlertingName request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var state = await store.ReadAsync(context.CancellationToken);
            List<Operation> deletions =
            [
                new Delete(Existing(state, "receiver", AlertRecords.ReceiverPrefix, request, context)),
            ];
            if (state.Find(ReceiverSecret.KeyOf(request.Name)) is Secret { Type: SecretTypes.AlertReceiver } secret)
                deletions.Add(new Delete(secret.Key));
            return await WriteAsync(context, deletions);
        });

    public override Task<AlertingDone> TestReceiver(AlertingName request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var (state, now) = (await store.ReadAsync(context.CancellationToken), clock.GetUtcNow());
            var key = Existing(state, "receiver", AlertRecords.ReceiverPrefix, request, context);
            var receiver = state.Read<Receiver>(key.Name)!; // it exists
            var text = $"a test from server {options.ServerName}; nothing is wrong";
            Alert alert = new($"{Guid.NewGuid():N}", new("Test", ServerFindings.Cluster), now, new(text, text));
            var content = AlertFormats.Render(receiver, [new(alert)], now, TestExpiry);
            if (await AlertSender.SendAsync(state, receiver, content, context.CancellationToken) is { } failure)
                throw Rejected($"server {options.ServerName} cannot deliver to {receiver.Name}: {failure}");
            return await WriteAsync(context, AlertRecords.SetFailure(store.Current, receiver, null));
        });

    public override Task<AlertSilence> AddSilence(AddSilenceRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var now = clock.GetUtcNow();
            var silence = AlertRequests.SilenceOf(request, context.User().Name, now);
            context.User().Audit?.Annotate("orchestrator/silence", silence.Id);
            var state = await store.ReadAsync(context.CancellationToken);
            var others = AlertRecords.Settings(state).Silences.Where(each => each.Id != silence.Id).ToList();
            if (others.Count(each => each.EndsAt > now) >= MaxSilences)
                throw Rejected($"a cluster has at most {MaxSilences} silences");
            var expired = others
                .Where(each => each.EndsAt <= now)
                .Select(each => new Delete(JsonRecords.KeyOf(AlertRecords.SilencePrefix + each.Id)));
            await WriteAsync(context, [.. expired, state.Put(AlertRecords.SilencePrefix + silence.Id, silence)]);
            return AlertMessages.Of(silence);
        });

    public override Task<AlertingDone> RemoveSilence(AlertingName request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var state = await store.ReadAsync(context.CancellationToken);
            return await WriteAsync(
                context,
                [new Delete(Existing(state, "silence", AlertRecords.SilencePrefix, request, context))]
            );
        });

    public override Task<AlertList> List(ListAlertsRequest request, ServerCallContext context) =>
        Task.FromResult(AlertMessages.List(store.Current, clock.GetUtcNow()));

    public override Task<ServerCheckReply> Check(ServerCheckRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            Authorization.Require(
                store.Current,
                context.User(),
                new RequestAttributes("list", "", "pods", request.Namespace)
            );
            if (request.RunTests)
                Authorization.Require(store.Current, context.User(), RequestAttributes.Everything);
            var outcomes =
                request.WithOutcomes || request.RunTests
                    ? checks.OutcomesAsync(request.RunTests, context.CancellationToken)
                    : null;
            ServerCheckReply reply = new();
            foreach (var finding in await checks.ForClientsAsync(context.CancellationToken))
            {
                var home = finding.Subject.Namespace;
                // It names no node, and concerns everybody's pods.
                var isPublic =
                    finding.Subject == ServerFindings.Cluster && finding.AlertName == AlertNames.ServerUnhealthy;
                var (group, resource) = finding.AlertName switch
                {
                    _ when home is "" => ("", "nodes"),
                    AlertNames.BackupFailed => (VolumeOperations.Group, "volumebackups"),
                    AlertNames.CertificateExpiring => ("networking.k8s.io", "ingresses"), // which shows it to every visitor
                    _ => ("", "persistentvolumeclaims"),
                };
                var isInScope = request.Namespace is "" || home is "" || home == request.Namespace;
                if (
                    isPublic
                    || (
                        isInScope
                        && Authorization.Allows(
                            store.Current,
                            context.User(),
                            new RequestAttributes("list", group, resource, home)
                        )
                    )
                )
                    reply.Problems.Add(AlertMessages.Of(finding));
            }

            if (outcomes is not null)
                reply.Outcomes = new()
                {
                    Outcomes =
                    {
                        OutcomeAccess.Readable(
                            await outcomes,
                            store.Current,
                            pipeline.Registry,
                            context.User(),
                            request.Namespace
                        ),
                    },
                };
            return reply;
        });

    static ResourceKey Existing(
        ClusterState state,
        string what,
        string prefix,
        AlertingName request,
        ServerCallContext context
    )
    {
        var name = AlertRequests.Name(request.Name);
        context.User().Audit?.Annotate($"orchestrator/{what}", name);
        return state.Find(JsonRecords.KeyOf(prefix + name))?.Key
            ?? throw new RpcException(new(StatusCode.NotFound, $"{what} {name} not found; see `orch alert ls`"));
    }

    static RpcException Rejected(string why) => new(new Status(StatusCode.FailedPrecondition, why));

    async Task<AlertingDone> WriteAsync(ServerCallContext context, List<Operation> operations) =>
        operations.Count > 0
        && await pipeline.WriteAsync(context.User().Name, null, operations, context.CancellationToken)
            is not Applied
                and var result
            ? throw RpcErrors.Of(result)
            : new();
}
