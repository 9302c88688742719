using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Dashboard.Hosting;

/// <summary>A failure as the page shows it. The code selects the state: forbidden, disconnected and so on.</summary>
sealed record CallError(string Code, string Message)
{
    public const string Unavailable = "unavailable";

    public static CallError Of(Exception failure)
    {
        var code = failure switch
        {
            NoServerException or RpcException { StatusCode: StatusCode.DeadlineExceeded } => Unavailable,
            RpcException rpc when ClusterConnection.IsLost(rpc) => Unavailable,
            RpcException { StatusCode: StatusCode.PermissionDenied or StatusCode.Unauthenticated } => "forbidden",
            RpcException { StatusCode: StatusCode.NotFound } => "notFound",
            RpcException or CliException or ApiException => "failed",
            _ => null,
        };
        if (code is null) // a bug, whose stack trace the page has no use for
            Console.Error.WriteLine($"error: a dashboard call failed: {failure}");
        return new CallError(code ?? "failed", failure.Reason());
    }

    public JsonObject ToJson() => new() { ["code"] = Code, ["message"] = Message };
}
