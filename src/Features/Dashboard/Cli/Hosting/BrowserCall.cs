using System.Text.Json.Nodes;
using System.Threading.Channels;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Dashboard.Hosting;

/// <summary>One call of the page: its parameters, what the page sends during it, and the way to respond.</summary>
sealed class BrowserCall(
    long id,
    string method,
    JsonObject parameters,
    Func<JsonNode, Task> send,
    CancellationToken closed
) : IDisposable
{
    /// <summary>Keystrokes and pastes that may wait for a terminal which does not read.</summary>
    const int MaxInputs = 1024;

    readonly CancellationTokenSource _cancel = CancellationTokenSource.CreateLinkedTokenSource(closed);
    readonly Channel<JsonObject> _inputs = Channel.CreateBounded<JsonObject>(MaxInputs);
    readonly Lock _gate = new();
    bool _isDisposed;
    string? _lastSent;

    public long Id => id;

    public string Method => method;

    /// <summary>Cancelled when the page no longer wants the response.</summary>
    public CancellationToken Token => _cancel.Token;

    /// <summary>Cancelled when the page is gone.</summary>
    public CancellationToken Closed => closed;

    public ChannelReader<JsonObject> Inputs => _inputs.Reader;

    /// <exception cref="CliException">The cluster has no such kind.</exception>
    public ResourceDefinition Kind =>
        KnownKinds.Find(Text("kind")) ?? throw new CliException($"this cluster has no kind {Text("kind")}");

    /// <summary>The object that the parameters name.</summary>
    public ResourceKey Key => Kind.KeyOf(Text("namespace"), Text("name"));

    /// <summary>The object that the parameters name, whose kind the cluster need not serve.</summary>
    public ObjectName ObjectName => ObjectName.Of(new ResourceKey(Text("kind"), Text("namespace"), Text("name")));

    /// <summary>Empty if it is absent.</summary>
    public string Text(string name) => parameters[name]?.ToString() ?? "";

    public bool Flag(string name) => Text(name) == "true";

    /// <exception cref="CliException">It is absent, or out of range.</exception>
    public long Number(string name, long most = long.MaxValue) =>
        long.TryParse(Text(name), out var number) && number >= 0 && number <= most
            ? number
            : throw new CliException($"{name} must be a whole number from 0 to {most}");

    public Task SendAsync(JsonNode data) => send(data);

    public Task SendIfChangedAsync(JsonNode data)
    {
        var (before, now) = (_lastSent, data.ToJsonString());
        _lastSent = now;
        return now == before ? Task.CompletedTask : send(data);
    }

    public void Offer(JsonObject input)
    {
        if (!_inputs.Writer.TryWrite(input))
            _inputs.Writer.TryComplete(new CliException("the container does not read its input"));
    }

    public void Cancel()
    {
        lock (_gate)
        {
            if (!_isDisposed)
                _cancel.Cancel();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _cancel.Dispose();
        }
    }
}
