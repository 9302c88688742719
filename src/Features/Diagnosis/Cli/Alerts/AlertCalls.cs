using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Troubleshooting.Alerts;

/// <summary>The one call that each alert command makes.</summary>
static class AlertCalls
{
    public static async Task<T> SendAsync<T>(
        SharedOptions shared,
        ParseResult parsed,
        Func<Alerting.AlertingClient, AsyncUnaryCall<T>> call
    )
    {
        using var cluster = shared.Connect(parsed);
        return await cluster.AskAlertingAsync(call);
    }
}
