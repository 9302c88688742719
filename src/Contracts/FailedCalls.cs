using Grpc.Core;

namespace Orchestrator.Contracts;

/// <summary>What people are told of a call that failed.</summary>
public static class FailedCalls
{
    /// <summary>The server's words; the status code where it had none, as when it ended amid the call. Of any other exception, its message.</summary>
    public static string Reason(this Exception failure) => failure switch
    {
        RpcException { Status.Detail: [_, ..] detail } => detail,
        RpcException { StatusCode: var code } => code.ToString(),
        _ => failure.Message,
    };
}
