using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Diagnosis;

namespace Orchestrator.Cli.Diagnosis;

static class ServerMeasurements
{
    /// <param name="scope">A namespace, or empty for all.</param>
    /// <param name="runTests">First runs all tests on all machines.</param>
    public static async Task<Measurements> ReadAsync(
        ClusterConnection cluster,
        string scope,
        CancellationToken token,
        bool runTests = false
    )
    {
        ServerCheckRequest request = new()
        {
            Namespace = scope,
            WithOutcomes = true,
            RunTests = runTests,
        };
        try
        {
            var reply = await cluster.AskAlertingAsync(client => client.CheckAsync(request, cancellationToken: token));
            var checks = reply.Problems.Select(each => new Finding(
                new(each.Labels.Kind, each.Labels.Namespace, each.Labels.Name),
                each.Summary
            )
            {
                AlertName = each.Labels.Alert,
                Advice = each.Advice,
            });
            return new(
                [.. checks],
                reply.Outcomes is { } report ? new([.. report.Outcomes.Select(each => each.ToOutcome())]) : null
            );
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.PermissionDenied && !runTests)
        {
            return Measurements.None;
        }
    }
}
