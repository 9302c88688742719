using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Pods;
using Orchestrator.NodeAgent.Uplink;

namespace Orchestrator.NodeAgent.Streams;

/// <summary>What the agent does for a container without a program of its image: copy files, signal, list processes.</summary>
sealed class ContainerOperations(
    ContainerAccess access,
    PodRunner runner,
    ExecStart start,
    Asker asker,
    CancellationToken cancel
)
{
    readonly string _container = AskedContainer.Of(runner.Pod, start.Container);

    public async Task ServeAsync()
    {
        var operation = start.Operation;
        await (
            operation.KindCase switch
            {
                ContainerOperation.KindOneofCase.Read => ReadAsync(operation.Read),
                ContainerOperation.KindOneofCase.Write => WriteAsync(operation.Write),
                ContainerOperation.KindOneofCase.Signal => SignalAsync(operation.Signal),
                ContainerOperation.KindOneofCase.ListProcesses => ListProcessesAsync(),
                ContainerOperation.KindOneofCase.ImageConfig => PrintAsync(
                    await access.ImageConfigAsync(runner, _container, cancel)
                ),
                ContainerOperation.KindOneofCase.Process or ContainerOperation.KindOneofCase.None =>
                    throw new NotSupportedException("this agent's version does not support the request; upgrade it"),
            }
        );
        await SendAsync(new() { ExitCode = 0 });
    }

    async Task ReadAsync(ReadFiles request)
    {
        var (root, path) = await access.OpenFilesAsync(runner, _container, request.Path, toWrite: false, cancel);
        using (root)
            await new ContainerFiles(root, path).ReadAsync(request, SendAsync, cancel);
    }

    async Task WriteAsync(WriteFiles request)
    {
        if (runner.Pod.Spec.HostUsers == false)
            throw new NotSupportedException("files can't be written to a pod with hostUsers: false");
        var known = runner.Facts.Of(_container).Config?.User;
        var user = known is null
            ? await access.UserOfHeldAsync(runner, _container, cancel)
            : new ProcessUser((uint)known.Uid, (uint)known.Gid, []);
        var (root, path) = await access.OpenFilesAsync(runner, _container, request.Path, toWrite: true, cancel);
        using (root)
        {
            await using var frames = asker.ReceiveAsync(cancel).GetAsyncEnumerator(cancel);
            ContainerFileWriter writer = new(new(root, path), user, access.StagingOf(runner.Uid), frames);
            await writer.RunAsync(request, skipped => SendAsync(new() { File = skipped }), cancel);
        }
    }

    Task SignalAsync(string name) =>
        access.SignalAsync(
            PodPlaces.IdOf(runner.Uid, _container, runner.Facts.Of(_container).Instances - 1),
            Signals.Parse(name) ?? throw new ArgumentException($"invalid signal: {name}"),
            cancel
        );

    async Task ListProcessesAsync()
    {
        foreach (var pid in access.ProcessesOf(runner.Uid, _container).Order())
        {
            string[] status;
            string command;
            try
            {
                status = await File.ReadAllLinesAsync($"/proc/{pid}/status", cancel);
                command = await File.ReadAllTextAsync($"/proc/{pid}/cmdline", cancel);
            }
            catch (IOException)
            {
                continue; // it has just exited
            }

            var printable = string.Concat(command.Select(each => char.IsControl(each) ? ' ' : each)).TrimEnd();
            await PrintAsync(
                System.Text.Encoding.UTF8.GetBytes($"{Field("Uid:")}\t{pid}\t{Field("PPid:")}\t{printable}\n")
            );

            string Field(string name) => status.Select(line => line.Split('\t')).Last(parts => parts[0] == name)[1];
        }
    }

    async Task PrintAsync(byte[] output)
    {
        foreach (var chunk in output.Chunk(ContainerFile.ChunkBytes))
            await SendAsync(new() { Stdout = ByteString.CopyFrom(chunk) });
    }

    Task SendAsync(ExecReply reply) => asker.SendAsync(new Frame { Data = reply.ToByteString() }, cancel);
}
