using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.NodeAgent.Tests.Machine;
using QueryKind = Orchestrator.Contracts.ContextQuery.Types.Kind;

namespace Orchestrator.NodeAgent.Tests.Builds;

/// <summary>One agent for the tests of a class. Each has a user, and so a cache, of its own.</summary>
public sealed class BuildAgent : IAsyncLifetime
{
    RunningAgent? _agent;

    internal RunningAgent Agent => _agent ?? throw new InvalidOperationException("it is started before the first test");

    public async Task InitializeAsync()
    {
        _agent = await RunningAgent.StartAsync(options => options with { BuildMemoryBytes = 64 << 20 });
        await Testing.Eventually.HoldsAsync(
            async () => (await new TestBuild(_agent, "first").RunAsync("RUN true")).Failure is null,
            "the pod network"
        );
    }

    public async Task DisposeAsync() => await Agent.DisposeAsync();
}

/// <param name="Received">The files whose content the node asked for.</param>
/// <param name="Files">Of the layers that the build added, by path.</param>
sealed record BuildOutcome(string? Failure, string Output, List<string> Received, Dictionary<string, TarEntry> Files)
{
    /// <summary>How many steps came from the cache.</summary>
    public int Cached { get; set; }

    public byte[] Manifest { get; set; } = [];

    /// <summary>The configuration and the unpacked layers, as Latin-1.</summary>
    public string AllBytes { get; set; } = "";

    public BuildOutcome Succeeded()
    {
        Assert.True(Failure is null, $"{Failure}\n{Output}");
        return this;
    }

    public string Text(string path) =>
        Files[path].DataStream is MemoryStream data ? Encoding.UTF8.GetString(data.ToArray()) : "";
}

/// <summary>Plays the client and the server of a build, with a context in memory.</summary>
sealed class TestBuild(RunningAgent agent, string user)
{
    readonly Dictionary<string, (ContextEntry Entry, byte[] Content)> _context = [];

    public BuildStart Start { get; } = new() { User = user, DockerfileName = "Dockerfile" };

    /// <summary>Hangs up as soon as the output has this text.</summary>
    public string? HangUpAt { get; set; }

    public TestBuild File(string path, string content, uint mode = 0b110_100_100) =>
        File(path, Encoding.UTF8.GetBytes(content), mode);

    public TestBuild File(string path, byte[] content, uint mode = 0b110_100_100) =>
        Add(
            new()
            {
                Path = path,
                Mode = 0x8000 | mode,
                Size = content.Length,
                Sha256 = ByteString.CopyFrom(SHA256.HashData(content)),
            },
            content
        );

    public TestBuild Link(string path, string target) =>
        Add(
            new()
            {
                Path = path,
                Mode = 0xA1FF,
                LinkTarget = target,
            },
            []
        );

    public TestBuild Add(ContextEntry entry, byte[] content)
    {
        if (PosixPath.Parent(entry.Path) is { Length: > 0 } parent && !_context.ContainsKey(parent))
            Add(new() { Path = parent, Mode = 0x41ED }, []);
        _context[entry.Path] = (entry, content);
        return this;
    }

    /// <param name="instructions">They follow a FROM with busybox, so the first is on line 2.</param>
    public async Task<BuildOutcome> RunAsync(params string[] instructions)
    {
        Start.Dockerfile = $"FROM {RunningAgent.Busybox}\n{string.Join('\n', instructions)}\n";
        var call = await agent.Control.CallAsync(new Call { Build = new BuildCall() });
        try
        {
            await SendAsync(call, new BuildRequest { Start = Start });
            BuildOutcome outcome = new(null, "", [], []);
            while (await ReceiveAsync(call) is { } reply)
            {
                outcome.Cached += reply.Note == "cached" ? 1 : 0;
                if (reply.HasFailure)
                    outcome = outcome with { Failure = reply.Failure };
                else if (reply.HasOutput)
                    outcome = outcome with { Output = outcome.Output + reply.Output.ToStringUtf8() };
                else if (reply.HasBaseImage)
                    await SendAsync(call, new BuildRequest { BaseAllowed = true });
                else if (reply.Query is { } query)
                    await RespondAsync(call, query, outcome);
                else if (reply.HasManifest)
                    await DownloadAsync(call, reply.Manifest.ToByteArray(), outcome);
                if (HangUpAt is not null && outcome.Output.Contains(HangUpAt, StringComparison.Ordinal))
                    break;
            }

            return outcome;
        }
        finally
        {
            call.End();
        }
    }

    static Task SendAsync(ServedCall call, BuildRequest request) =>
        call.Outgoing.WriteAsync(new Frame { Data = request.ToByteString() });

    static async Task<BuildReply?> ReceiveAsync(ServedCall call)
    {
        var frame = Assert.IsType<Frame>(await call.ReadFrameAsync().WaitAsync(TimeSpan.FromMinutes(3)));
        Assert.Equal("", frame.Finish?.Error ?? "");
        return frame.Finish is null ? BuildReply.Parser.ParseFrom(frame.Data) : null;
    }

    async Task RespondAsync(ServedCall call, ContextQuery query, BuildOutcome outcome)
    {
        if (query.Kind == QueryKind.Read)
        {
            outcome.Received.AddRange(query.Paths);
            foreach (var path in query.Paths)
                await SendAsync(
                    call,
                    new BuildRequest
                    {
                        File = new() { Data = ByteString.CopyFrom(_context[path].Content), Last = true },
                    }
                );
            return;
        }

        var entries =
            from directory in query.Paths
            from entry in _context.Values.Select(each => each.Entry)
            where
                query.Kind == QueryKind.List
                    ? PosixPath.Parent(entry.Path) == directory
                    : directory.Length == 0 || entry.Path.StartsWith(directory + "/", StringComparison.Ordinal)
            select entry;
        await SendAsync(
            call,
            new BuildRequest
            {
                Entries = new() { Entries = { entries }, Last = true },
            }
        );
    }

    static async Task DownloadAsync(ServedCall call, byte[] manifest, BuildOutcome outcome)
    {
        outcome.Manifest = manifest;
        var document = Assert.IsType<JsonObject>(JsonNode.Parse(manifest));
        outcome.AllBytes = Encoding.Latin1.GetString(await BlobAsync(document["config"]));
        foreach (var layer in Assert.IsType<JsonArray>(document["layers"]).Skip(1))
        {
            using MemoryStream unpacked = new();
            await new GZipStream(new MemoryStream(await BlobAsync(layer)), CompressionMode.Decompress).CopyToAsync(
                unpacked
            );
            outcome.AllBytes += Encoding.Latin1.GetString(unpacked.ToArray());
            unpacked.Position = 0;
            for (TarReader tar = new(unpacked); await tar.GetNextEntryAsync(copyData: true) is { } entry; )
                outcome.Files[entry.Name] = entry;
        }

        await call.Outgoing.WriteAsync(new Frame { Finish = new Finish() });

        async Task<byte[]> BlobAsync(JsonNode? descriptor)
        {
            await SendAsync(call, new BuildRequest { SendBlob = $"{descriptor?["digest"]}" });
            List<byte> content = [];
            for (BuildChunk chunk = new(); !chunk.Last; content.AddRange(chunk.Data.Span))
                chunk = Assert.IsType<BuildChunk>((await ReceiveAsync(call))?.Blob);
            Assert.Equal($"{descriptor?["digest"]}", $"{Oci.Digest.Of([.. content])}");
            return [.. content];
        }
    }
}
