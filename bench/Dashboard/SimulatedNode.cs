using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>An agent that runs nothing: it reports each of its pods as ready, and a usage for it.</summary>
sealed class SimulatedNode(Lan lan, int number)
{
    const int BeatsBetweenMetrics = 5;

    readonly ConcurrentDictionary<string, PodMetrics> _pods = [];
    readonly ConcurrentQueue<PodReport> _reports = [];
    readonly TaskCompletionSource _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the server has accepted the session.</summary>
    public Task Connected => _connected.Task;

    string Name => $"node-{number}";

    /// <param name="admin">Only to reach the server for the join.</param>
    public async Task RunAsync(Credential admin, JoinToken join, CancellationToken token)
    {
        using var channel = Connect(await JoinAsync(admin, join));
        using var session = new Nodes.NodesClient(channel).Session(cancellationToken: token);
        var json = $$"""
            {
              "apiVersion": "v1", "kind": "Node", "metadata": {"name": "{{Name}}"},
              "status": {
                "addresses": [{"type": "InternalIP", "address": "{{Lan.OuterAddress}}"}],
                "capacity": {"cpu": "8", "memory": "32Gi", "pods": "110"},
                "allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"}
              }
            }
            """;
        var node = new ResourceMessage
        {
            Kind = "Node",
            Name = Name,
            Json = ByteString.CopyFromUtf8(json),
        };
        await session.RequestStream.WriteAsync(
            new()
            {
                Hello = new Hello { Node = node, TakesChanges = true },
            },
            token
        );
        await await Task.WhenAny(SendAsync(session.RequestStream, token), ReceiveAsync(session.ResponseStream, token));
        throw new IOException($"the server has ended the session of {Name}");
    }

    async Task<Credential> JoinAsync(Credential admin, JoinToken join)
    {
        using var key = CredentialFiles.NewKey();
        using var channel = Connect(admin);
        var reply = await new Joining.JoiningClient(channel).JoinAsync(
            new JoinRequest
            {
                TokenId = join.Id,
                Secret = join.Secret,
                Role = "agent",
                Name = Name,
                SigningRequest = ByteString.CopyFrom(CredentialFiles.RequestFor(key)),
                ReachedAt = $"{Lan.OuterAddress}:1",
            }
        );
        return Credential.FromPem(reply.Certificate, key.ExportPkcs8PrivateKeyPem(), reply.Roots);
    }

    GrpcChannel Connect(Credential credential)
    {
        var handler = lan.Outer.Handler();
        handler.SslOptions = credential.ForAsking(credential.IsServer);
        var options = new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true };
        return GrpcChannel.ForAddress($"https://{lan.Hosts[0].Address}:6440", options);
    }

    async Task SendAsync(IAsyncStreamWriter<AgentMessage> server, CancellationToken token)
    {
        using var timer = new PeriodicTimer(SessionPatience.BeatEvery);
        for (var sequence = 1; await timer.WaitForNextTickAsync(token); sequence++)
        {
            await server.WriteAsync(new() { Beat = new Beat { Sequence = sequence } }, token);
            var report = new Report { Sequence = sequence };
            while (_reports.TryDequeue(out var pod))
                report.Pods.Add(pod);
            if (report.Pods.Count > 0)
                await server.WriteAsync(new() { Report = report }, token);
            if (sequence % BeatsBetweenMetrics != 0)
                continue;
            var metrics = new NodeMetrics { Node = Name, Pods = { _pods.Values } };
            metrics.CpuMillicores = metrics.Pods.Sum(pod => pod.Containers[0].CpuMillicores);
            metrics.MemoryBytes = metrics.Pods.Sum(pod => pod.Containers[0].MemoryBytes);
            await server.WriteAsync(new() { Metrics = metrics }, token);
        }
    }

    async Task ReceiveAsync(IAsyncStreamReader<ServerMessage> server, CancellationToken token)
    {
        var random = new Random(number);
        await foreach (var message in server.ReadAllAsync(token))
        {
            _connected.TrySetResult();
            foreach (var uid in message.Pods?.Removed ?? [])
                _pods.TryRemove(uid, out _);
            foreach (var pod in message.Pods?.Pods_ ?? [])
            {
                var uid = (string)JsonNode.Parse(pod.Json.Span)!["metadata"]!["uid"]!; // every pod has one
                var usage = new PodMetrics
                {
                    Namespace = pod.Namespace,
                    Name = pod.Name,
                    Uid = uid,
                };
                usage.Containers.Add(
                    new ContainerMetrics
                    {
                        Name = "main",
                        CpuMillicores = random.Next(5, 100),
                        MemoryBytes = (long)random.Next(40, 250) << 20,
                    }
                );
                if (_pods.TryAdd(uid, usage))
                    _reports.Enqueue(Running(usage));
            }
        }
    }

    PodReport Running(PodMetrics pod)
    {
        var now = $"{DateTimeOffset.UtcNow:s}Z";
        var conditions = ((string[])["Initialized", "ContainersReady", "Ready"]).Select(type =>
            $$"""{"type": "{{type}}", "status": "True", "lastTransitionTime": "{{now}}"}"""
        );
        var status = $$"""
            {
              "phase": "Running", "startTime": "{{now}}", "podIP": "10.{{128 + (number >> 8)}}.{{number
                & 255}}.{{_pods.Count + 1}}",
              "conditions": [{{string.Join(',', conditions)}}],
              "containerStatuses": [{
                "name": "main", "image": "app:1", "ready": true, "started": true,
                "state": {"running": {"startedAt": "{{now}}"} }
              }]
            }
            """;
        return new PodReport
        {
            Namespace = pod.Namespace,
            Name = pod.Name,
            Uid = pod.Uid,
            Status = ByteString.CopyFromUtf8(status),
        };
    }
}
