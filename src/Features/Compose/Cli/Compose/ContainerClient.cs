using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>The operations that a pod's node carries out on its container.</summary>
sealed class ContainerClient(ClusterConnection cluster, Pod pod)
{
    public Pod Pod => pod;

    public ExecStart Start(ContainerOperation? operation, params IEnumerable<string> command) =>
        new()
        {
            Namespace = pod.Namespace,
            Pod = pod.Name,
            Container = pod.Spec.Containers[0].Name,
            Operation = operation,
            Command = { command },
        };

    public async Task<byte[]> OutputAsync(ContainerOperation operation, CancellationToken token)
    {
        using MemoryStream output = new();
        await CallAsync(operation, null, reply => output.WriteAsync(reply.Stdout.Memory, token).AsTask(), token);
        return output.ToArray();
    }

    public Task<List<ContainerFile>> ListAsync(ReadFiles request, CancellationToken token) =>
        CollectAsync(new() { Read = request }, null, token);

    /// <param name="open">Gives the content of a regular file.</param>
    /// <returns>The entries that were skipped.</returns>
    public Task<List<ContainerFile>> WriteAsync(
        WriteFiles request,
        IEnumerable<ContainerFile> files,
        Func<ContainerFile, Stream> open,
        ProgressDisplay.Bar? bar,
        CancellationToken token
    )
    {
        return CollectAsync(new() { Write = request }, SendAsync, token);

        async Task SendAsync(IClientStreamWriter<ExecRequest> requests)
        {
            var chunk = new byte[ContainerFile.ChunkBytes];
            foreach (var file in files)
            {
                await requests.WriteAsync(new() { File = file }, token);
                if (file.Type != ContainerFile.FileType)
                    continue;
                await using var content = open(file);
                for (var left = file.Size; left > 0; )
                {
                    var count = await content.ReadAsync(chunk.AsMemory(0, (int)Math.Min(left, chunk.Length)), token);
                    left -=
                        count > 0 ? count : throw new CliException($"{file.Path} changed while it was read; try again");
                    await requests.WriteAsync(new() { Stdin = ByteString.CopyFrom(chunk, 0, count) }, token);
                    bar?.Advance(count);
                }
            }
        }
    }

    public async Task CallAsync(
        ContainerOperation operation,
        Func<IClientStreamWriter<ExecRequest>, Task>? send,
        Func<ExecReply, Task> receive,
        CancellationToken token
    )
    {
        using var call = await cluster.OpenAsync(client => client.Exec(cancellationToken: token));
        await call.RequestStream.WriteAsync(new() { Start = Start(operation, $"{operation.KindCase}") }, token);
        var (sending, receiving) = (SendAsync(), ReceiveAsync());
        await await Task.WhenAny(sending, receiving);
        await receiving;

        async Task SendAsync()
        {
            try
            {
                await (send?.Invoke(call.RequestStream) ?? Task.CompletedTask);
                await call.RequestStream.CompleteAsync();
            }
            catch (Exception ended) when (ended is RpcException or InvalidOperationException)
            {
                // The response tells why the call has ended.
            }
        }

        async Task ReceiveAsync()
        {
            await foreach (var reply in call.ResponseStream.ReadAllAsync(token))
            {
                if (reply.ExitCode != 0)
                    throw new CliException($"node {pod.Spec.NodeName} does not support this; upgrade it");
                if (reply.PartCase == ExecReply.PartOneofCase.ExitCode)
                    return;
                await receive(reply);
            }

            throw new CliException($"the connection to pod {pod.Name} was lost");
        }
    }

    async Task<List<ContainerFile>> CollectAsync(
        ContainerOperation operation,
        Func<IClientStreamWriter<ExecRequest>, Task>? send,
        CancellationToken token
    )
    {
        List<ContainerFile> files = [];
        await CallAsync(operation, send, Collect, token);
        return files;

        Task Collect(ExecReply reply)
        {
            if (reply.File is { } file)
                files.Add(file);
            return Task.CompletedTask;
        }
    }
}
