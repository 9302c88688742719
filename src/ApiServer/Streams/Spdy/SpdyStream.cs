namespace Orchestrator.ApiServer.Streams.Spdy;

sealed class SpdyStream(SpdyConnection connection, uint id, IReadOnlyDictionary<string, string> headers) : ClientStream
{
    readonly TaskCompletionSource _reset = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>What it is for: stdin, stdout, stderr, resize, error or data.</summary>
    public string Type => Header("streamtype");

    /// <summary>Completes when the client abandons the stream.</summary>
    public Task Reset => _reset.Task;

    /// <summary>Empty if it is absent.</summary>
    public string Header(string name) => headers.GetValueOrDefault(name, "");

    public override Task WriteAsync(ReadOnlyMemory<byte> data) =>
        Reset.IsCompleted ? Task.CompletedTask : connection.SendDataAsync(id, data);

    /// <summary>Ends both directions.</summary>
    public Task CloseAsync()
    {
        EndInput();
        connection.Forget(id);
        return Reset.IsCompleted ? Task.CompletedTask : connection.SendDataAsync(id, default, isFin: true);
    }

    public async Task ReceiveAsync(SpdyFrame frame)
    {
        await DeliverAsync(frame.Data, connection.Closed);
        if (frame.IsFin)
            EndInput();
        // The input does not end at a reset: what came so far must not pass for the whole.
        if (frame.Type == SpdyFrameType.ResetStream)
            _reset.TrySetResult();
    }
}
