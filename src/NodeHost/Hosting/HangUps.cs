using System.Net.Sockets;
using Serilog.Events;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>What libraries log as an error, with its stack, when a caller has left before its answer. Nothing is wrong with this server then, and whoever may call it could fill its log.</summary>
static class HangUps
{
    /// <summary>Source: grpc-dotnet, HttpContextStreamWriter, which has no exception of its own for it.</summary>
    const string CallIsOver = "Can't write the message because the request is complete.";

    /// <summary>Source: Kestrel, Http2Stream. It tells the call of its end on another thread, which on a busy machine comes after the reading of the question has failed.</summary>
    const string CallWasReset = "The client reset the request stream.";

    public static bool IsOne(LogEvent said) => said.Exception switch
    {
        InvalidOperationException { Message: CallIsOver } or IOException { Message: CallWasReset } => IsFrom(said, "Grpc."),
        IOException { InnerException: SocketException } => IsFrom(said, "DotNext."), // a member that has waited long enough, or has ended
        ObjectDisposedException { ObjectName: var name } => name.EndsWith("+MemberStream", StringComparison.Ordinal) && IsFrom(said, "DotNext."), // closed here, as the member fell silent in the midst of a message
        _ => false,
    };

    static bool IsFrom(LogEvent said, string library) =>
        said.Properties.GetValueOrDefault(Serilog.Core.Constants.SourceContextPropertyName) is ScalarValue { Value: string source } && source.StartsWith(library, StringComparison.Ordinal);
}
