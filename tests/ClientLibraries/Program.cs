// The official .NET client: a watch, an exec and a port-forward stay silent for a while, and then carry data.
using System.Text;
using k8s;
using k8s.Models;

const string Name = "dotnet";
var (@namespace, seconds) = (args[0], args[1]);
using Kubernetes client = new(KubernetesClientConfiguration.BuildDefaultConfig());

await ApplyAsync("before");
await using var events = client
    .CoreV1.WatchListNamespacedConfigMapAsync(@namespace, fieldSelector: $"metadata.name={Name}")
    .GetAsyncEnumerator();
await PrintEventAsync();

using var socket = await client.WebSocketNamespacedPodPortForwardAsync("echo", @namespace, [7000], "v4.channel.k8s.io");
using StreamDemuxer channels = new(socket, StreamType.PortForward);
await using var forwarded = channels.GetStream((byte?)0, (byte?)0);
channels.Start();

var output = "";
var exitCode = await client.NamespacedPodExecAsync(
    "echo",
    @namespace,
    "main",
    ["sh", "-c", $"sleep {seconds}; echo awake; exit 3"],
    tty: false,
    async (_, stdout, _) =>
    {
        using StreamReader reader = new(stdout);
        output = await reader.ReadLineAsync();
    },
    CancellationToken.None
);
Console.WriteLine($"exec {output} {exitCode}");

await forwarded.WriteAsync(Encoding.ASCII.GetBytes("ping\n"));
using StreamReader echoed = new(forwarded);
Console.WriteLine($"forward {await echoed.ReadLineAsync()}");

await ApplyAsync("after");
await PrintEventAsync();

Task ApplyAsync(string value) =>
    client.CoreV1.PatchNamespacedConfigMapAsync(
        new V1Patch(
            new V1ConfigMap
            {
                ApiVersion = V1ConfigMap.KubeApiVersion,
                Kind = V1ConfigMap.KubeKind,
                Metadata = new() { Name = Name },
                Data = new Dictionary<string, string> { ["value"] = value },
            },
            V1Patch.PatchType.ApplyPatch
        ),
        Name,
        @namespace,
        fieldManager: Name
    );

async Task PrintEventAsync()
{
    if (!await events.MoveNextAsync())
        throw new EndOfStreamException("the watch ended");
    var (type, map) = events.Current;
    Console.WriteLine($"watch {type.ToString().ToUpperInvariant()} {map.Data["value"]}");
}
