using Grpc.Core;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Connection;

/// <summary>Each tries the next server if one does not take the request.</summary>
static class DiagnosisCalls
{
    public static Task<T> AskObservabilityAsync<T>(
        this ClusterConnection cluster,
        Func<Observability.ObservabilityClient, AsyncUnaryCall<T>> ask
    ) => cluster.CallAsync(channel => ask(new(channel)).ResponseAsync);

    public static Task<T> AskAlertingAsync<T>(
        this ClusterConnection cluster,
        Func<Alerting.AlertingClient, AsyncUnaryCall<T>> ask
    ) => cluster.CallAsync(channel => ask(new(channel)).ResponseAsync);

    public static Task<AsyncServerStreamingCall<LogBatch>> SearchLogsAsync(
        this ClusterConnection cluster,
        LogSearch search,
        CancellationToken token
    ) =>
        cluster.CallAsync(async channel =>
        {
            var call = new Observability.ObservabilityClient(channel).SearchLogs(search, cancellationToken: token);
            await call.ResponseHeadersAsync;
            ClusterConnection.ThrowIfRefused(call.GetStatus);
            return call;
        });

    public static Task<RisksReply> AssessRisksAsync(
        this ClusterConnection cluster,
        RisksRequest request,
        CancellationToken token
    ) =>
        cluster.CallAsync(channel =>
            new Risks.RisksClient(channel).AssessAsync(request, cancellationToken: token).ResponseAsync
        );
}
