using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>What servers see of an agent without pods: a certificate and a connection of its own, a session, beats, and the real one's patience with a server.</summary>
sealed class HollowAgent(Lan lan, int number, Credential credential)
{
    readonly SessionPatience _patience = new();
    volatile LanHost? _server;

    /// <summary>Who has welcomed it; null between sessions.</summary>
    public LanHost? Server => _server;

    public static async Task<HollowAgent> JoinAsync(Lan lan, int number, GrpcChannel server, JoinToken token)
    {
        using var key = CredentialFiles.NewKey();
        var reply = await new Joining.JoiningClient(server).JoinAsync(new JoinRequest
        {
            TokenId = token.Id,
            Secret = token.Secret,
            Role = "agent",
            Name = $"hollow-{number}",
            SigningRequest = ByteString.CopyFrom(CredentialFiles.RequestFor(key)),
            ReachedAt = $"{Lan.OuterAddress}:1",
        });
        return new HollowAgent(lan, number, Credential.FromPem(reply.Certificate, key.ExportPkcs8PrivateKeyPem(), reply.Roots));
    }

    public static GrpcChannel Connect(Lan lan, LanHost server, Credential credential)
    {
        var handler = lan.Outer.Handler();
        handler.SslOptions = credential.ForAsking(credential.IsServer);
        handler.EnableMultipleHttp2Connections = true;
        return GrpcChannel.ForAddress($"https://{server.Address}:6440", new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true });
    }

    public async Task RunAsync(CancellationToken token)
    {
        for (var turn = number; !token.IsCancellationRequested; turn++)
        {
            try
            {
                await SessionAsync(lan.Hosts[turn % lan.Hosts.Count], token);
            }
            catch (Exception ended) when (ended is RpcException or OperationCanceledException or InvalidOperationException or IOException or HttpRequestException)
            {
                if (ended is OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled }) _patience.RanOut();
            }

            _server = null;
            await Task.Delay(_patience.NextPause(Random.Shared.NextDouble()), CancellationToken.None);
        }
    }

    async Task SessionAsync(LanHost server, CancellationToken token)
    {
        using var channel = Connect(lan, server, credential);
        using var silent = CancellationTokenSource.CreateLinkedTokenSource(token);
        silent.CancelAfter(_patience.Silence);
        using var session = new Nodes.NodesClient(channel).Session(cancellationToken: silent.Token);
        var name = credential.Identity.Name;
        var node = new ResourceMessage { Kind = "Node", Name = name, Json = ByteString.CopyFromUtf8($$$"""{"apiVersion":"v1","kind":"Node","metadata":{"name":"{{{name}}}"},"status":{"addresses":[{"type":"InternalIP","address":"{{{Lan.OuterAddress}}}"}]}}""") };
        await session.RequestStream.WriteAsync(new AgentMessage { Hello = new Hello { Node = node, TakesChanges = true } }, silent.Token);
        if (!await session.ResponseStream.MoveNext(silent.Token)) return;
        _server = server;
        await await Task.WhenAny(BeatAsync(), HearAsync());

        async Task BeatAsync()
        {
            using var beats = new PeriodicTimer(SessionPatience.BeatEvery);
            var sequence = 0;
            do await session.RequestStream.WriteAsync(new AgentMessage { Beat = new Beat { Sequence = ++sequence } }, token);
            while (await beats.WaitForNextTickAsync(token));
        }

        async Task HearAsync()
        {
            do
            {
                _patience.Heard(session.ResponseStream.Current);
                silent.CancelAfter(_patience.Silence);
            }
            while (await session.ResponseStream.MoveNext(silent.Token));
        }
    }
}
