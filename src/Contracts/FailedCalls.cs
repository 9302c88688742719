using System.Net.Sockets;
using Grpc.Core;

namespace Orchestrator.Contracts;

/// <summary>What people are told of a call that failed.</summary>
public static class FailedCalls
{
    /// <summary>The server's words; the system's where none was reached; the status code where it had none, as when it ended amid the call. Of any other exception, its message.</summary>
    public static string Reason(this Exception failure) => failure switch
    {
        RpcException { Status.DebugException: HttpRequestException { InnerException: SocketException unreachable } } => unreachable.Message,
        RpcException { Status.Detail: [_, ..] detail } => detail,
        RpcException { StatusCode: var code } => code.ToString(),
        _ => failure.Message,
    };
}
