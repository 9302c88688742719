using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Orchestrator.Cli.Dashboard.Hosting;

/// <summary>
/// Multiplexes the calls of one page over its WebSocket. The page sends <c>{id, method, params}</c>,
/// <c>{id, input}</c> and <c>{id, cancel}</c>. It gets any number of <c>{id, data}</c>, then <c>{id, end}</c> or
/// <c>{id, error}</c>.
/// </summary>
sealed class BrowserSession(WebSocket socket, Func<BrowserCall, Task> handle) : IDisposable
{
    /// <summary>Room for an edit, which holds the largest object twice.</summary>
    const int MaxMessageBytes = 8 << 20;

    /// <summary>No view needs more than twenty.</summary>
    const int MaxCalls = 256;

    readonly ConcurrentDictionary<long, BrowserCall> _calls = [];
    readonly SemaphoreSlim _sending = new(1);

    public static bool IsDisconnect(Exception failure) =>
        failure
            is WebSocketException
                or HttpListenerException
                or IOException
                or ObjectDisposedException
                or OperationCanceledException;

    public async Task RunAsync(CancellationToken stopping)
    {
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        List<Task> running = [];
        try
        {
            while (await ReceiveAsync(stopping) is { } message)
            {
                if (Dispatch(message, closed.Token) is not { } started)
                    continue;
                running.RemoveAll(each => each.IsCompleted);
                running.Add(Task.Run(() => RunCallAsync(started), CancellationToken.None));
            }

            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, stopping);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidDataException)
        {
            await socket.CloseOutputAsync(WebSocketCloseStatus.PolicyViolation, "malformed or too large", stopping);
        }
        finally
        {
            await closed.CancelAsync();
            await Task.WhenAll(running);
        }
    }

    public void Dispose() => _sending.Dispose();

    /// <returns>Null when the page has closed the connection.</returns>
    async Task<JsonObject?> ReceiveAsync(CancellationToken token)
    {
        var buffer = new ArrayBufferWriter<byte>();
        while (buffer.WrittenCount <= MaxMessageBytes)
        {
            var part = await socket.ReceiveAsync(buffer.GetMemory(4096), token);
            if (part.MessageType == WebSocketMessageType.Close)
                return null;
            buffer.Advance(part.Count);
            if (part.EndOfMessage)
                return JsonNode.Parse(buffer.WrittenSpan) as JsonObject ?? throw new InvalidDataException();
        }

        throw new InvalidDataException();
    }

    /// <returns>The call that the message starts, if it does.</returns>
    BrowserCall? Dispatch(JsonObject message, CancellationToken closed)
    {
        if (message["id"] is not JsonValue number || !number.TryGetValue<long>(out var id))
            throw new InvalidDataException();
        if (message["method"] is { } method)
        {
            var call = new BrowserCall(
                id,
                method.ToString(),
                message["params"] as JsonObject ?? [],
                data => SendAsync(id, "data", data, closed),
                closed
            );
            return _calls.Count < MaxCalls && _calls.TryAdd(id, call) ? call : throw new InvalidDataException();
        }

        // A call may have ended while this message was on its way.
        if (!_calls.TryGetValue(id, out var running))
            return null;
        if (message["input"] is JsonObject input)
            running.Offer(input);
        else
            running.Cancel();
        return null;
    }

    async Task RunCallAsync(BrowserCall call)
    {
        JsonObject? error = null;
        try
        {
            await handle(call);
        }
        catch (Exception failure)
        {
            if (!call.Token.IsCancellationRequested && socket.State == WebSocketState.Open)
                error = CallError.Of(failure).ToJson();
        }

        _calls.TryRemove(call.Id, out _);
        call.Dispose();
        try
        {
            await (
                error is null
                    ? SendAsync(call.Id, "end", true, call.Closed)
                    : SendAsync(call.Id, "error", error, call.Closed)
            );
        }
        catch (Exception failure) when (IsDisconnect(failure))
        {
            // The receiving side ends the session.
        }
    }

    // Not with the call's token: a cancelled send would abort the socket for all calls.
    async Task SendAsync(long id, string field, JsonNode value, CancellationToken closed)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartObject();
            writer.WriteNumber("id", id);
            writer.WritePropertyName(field);
            value.WriteTo(writer);
            writer.WriteEndObject();
        }

        await _sending.WaitAsync(closed);
        try
        {
            await socket.SendAsync(buffer.WrittenMemory, WebSocketMessageType.Text, endOfMessage: true, closed);
        }
        finally
        {
            _sending.Release();
        }
    }
}
