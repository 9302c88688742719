using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;

namespace Orchestrator.ControlPlane.Telemetry;

/// <summary>One node's response to a log search, line by line. A failure ends it with a gap.</summary>
sealed class NodeLogStream(string node, LogSearch search, INodeGateway nodes, TimeProvider clock) : IAsyncDisposable
{
    /// <summary>A searching node sends something every second.</summary>
    static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(20);

    NodeCall? _call;
    LogBatch _batch = new();
    int _index;
    long _reachedMilliseconds;

    /// <summary>The caller removes them.</summary>
    public List<LogGap> Gaps { get; } = [];

    public LogEntry Entry => _batch.Entries[_index];

    public LogSource Source => _batch.Sources[Entry.Source];

    public static LogGap Unreachable(string node, Exception failure) =>
        new()
        {
            Reason = LogGap.Types.Reason.Unreachable,
            Node = node,
            Detail = failure switch
            {
                RpcException { Status.DebugException: not null } =>
                    "the server that it was connected to is unreachable",
                RpcException refused => refused.Status.Detail.Replace($"node {node}: ", "", StringComparison.Ordinal),
                OperationCanceledException => "timed out",
                _ => "its response is invalid",
            },
        };

    public ValueTask<bool> MoveNextAsync(CancellationToken token) =>
        ++_index < _batch.Entries.Count ? ValueTask.FromResult(true) : ReceiveAsync(token);

    public ValueTask DisposeAsync() => _call?.DisposeAsync() ?? ValueTask.CompletedTask;

    async ValueTask<bool> ReceiveAsync(CancellationToken token)
    {
        _reachedMilliseconds = _batch.Entries is [.., var last] ? last.Nanoseconds / 1_000_000 : 0;
        using CancellationTokenSource silence = new(MaxSilence, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(token, silence.Token);
        try
        {
            _call ??= await nodes.StartAsync(node, new() { SearchLogs = search }, either.Token);
            while (await _call.ReceiveAsync(either.Token) is { } data)
            {
                silence.CancelAfter(MaxSilence);
                if (data.IsEmpty)
                    continue;
                await _call.WriteAsync(ByteString.Empty, either.Token);
                Accept(LogBatch.Parser.ParseFrom(data));
                if (_batch.Entries.Count > 0)
                    return true;
            }
        }
        catch (Exception failure)
            when (failure
                    is RpcException
                        or OperationCanceledException
                        or InvalidProtocolBufferException
                        or InvalidDataException
                && !token.IsCancellationRequested
            )
        {
            Gaps.Add(new(Unreachable(node, failure)) { FromMilliseconds = _reachedMilliseconds });
        }

        return false;
    }

    void Accept(LogBatch batch)
    {
        if (
            batch.Entries.Any(each => (uint)each.Source >= batch.Sources.Count)
            || batch.Sources.Any(each => each.Namespace != search.Scope.Namespace)
        )
            throw new InvalidDataException();
        foreach (var source in batch.Sources)
            source.Node = node;
        Gaps.AddRange(batch.Gaps.Select(gap => new LogGap(gap) { Node = node }));
        (_batch, _index) = (batch, 0);
    }
}
