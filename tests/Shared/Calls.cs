using System.Security.Cryptography;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.IdentityModel.Tokens;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Store;

namespace Orchestrator.Testing;

/// <summary>A call without a network, by the user "user".</summary>
sealed class DirectCall : ServerCallContext
{
    readonly CancellationToken _token;

    public DirectCall(CancellationToken token = default)
    {
        _token = token;
        var http = new DefaultHttpContext();
        http.Items[typeof(Caller)] = new Caller("user", [Caller.Administrators]);
        UserState["__HttpContext"] = http; // where GetHttpContext looks in tests
    }

    public static RequestPipeline PipelineOver(ClusterStore store, TimeProvider? clock = null) =>
        new(store, new ServedResources(store), new ApiServerOptions("s1"), clock ?? TimeProvider.System, []);

    public static ClusterService ApiOver(ClusterStore store, TimeProvider? clock = null) =>
        new(PipelineOver(store, clock), store, null!, null!, new ApiServerOptions("s1"), clock ?? TimeProvider.System); // no node is called or measured

    protected override string MethodCore => "";
    protected override string HostCore => "";
    protected override string PeerCore => "";
    protected override DateTime DeadlineCore => DateTime.MaxValue;
    protected override Metadata RequestHeadersCore { get; } = [];
    protected override CancellationToken CancellationTokenCore => _token;
    protected override Metadata ResponseTrailersCore { get; } = [];
    protected override Status StatusCore { get; set; }
    protected override WriteOptions? WriteOptionsCore { get; set; }
    protected override AuthContext AuthContextCore { get; } = new(null, []);
    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) => throw new NotSupportedException();
    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;
}

/// <summary>Gathers the answers of a stream.</summary>
sealed class Answers<T> : IServerStreamWriter<T>
{
    readonly Channel<T> _answers = Channel.CreateUnbounded<T>();

    public WriteOptions? WriteOptions { get; set; }

    public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

    public Task WriteAsync(T message, CancellationToken token) => _answers.Writer.WriteAsync(message, token).AsTask();

    public Task<T> NextAsync() => _answers.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(20));

}

/// <summary>Keys without a CA behind them. Sealing only reverses the bytes.</summary>
sealed class TestTrust : IClusterTrust
{
    public string RootsPem { get; set; } = "roots";

    public IReadOnlyList<ECDsaSecurityKey> TokenKeys { get => field ??= [NewKey()]; set; }

    public static ECDsaSecurityKey NewKey() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256)) { KeyId = $"{Guid.NewGuid():N}" };

    public byte[] Seal(byte[] plain) => [.. Enumerable.Reverse(plain)];

    public byte[] Open(byte[] sealedBytes) => Seal(sealedBytes);
}
