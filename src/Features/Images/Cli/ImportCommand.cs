using System.CommandLine;
using System.Formats.Tar;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>
/// <c>orch image import</c>: puts an archive's images into the cluster's registry and onto the nodes.
/// </summary>
static class ImportCommand
{
    /// <summary>Bytes sent in one message: large enough to be quick, well below the limit of a message.</summary>
    const int ChunkBytes = 256 << 10;

    public static Command Create(SharedOptions shared)
    {
        var path = new Argument<string>("path")
        {
            Description = "an OCI layout (directory or tar) or a docker archive; - for standard input",
        };
        var name = new Option<string>("--name") { Description = "the name to give the image, such as web:1" };
        var nodes = new Option<string[]>("--node")
        {
            Description = "copy it only onto this node now; others pull it when needed; repeatable",
        };
        var command = new Command(
            "import",
            "Store an image archive in the cluster's registry, and copy it onto the nodes."
        )
        {
            path,
            name,
            nodes,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                var start = new ImportImageStart
                {
                    Name = parsed.GetValue(name) ?? "",
                    Nodes = { parsed.GetValue(nodes) ?? [] },
                };
                var reply = await SendAsync(cluster, start, parsed.GetRequiredValue(path), token);
                foreach (var warning in reply.Warnings)
                    await Console.Error.WriteLineAsync($"warning: {warning}");
                foreach (var image in reply.Images)
                    Console.WriteLine($"{image.Name} imported on {image.Node} ({image.Digest})");
                if (reply.Images.Count == 0)
                    foreach (var image in reply.Stored)
                        Console.WriteLine(
                            $"{image.Name} imported into the registry ({image.Digest}); no node is ready"
                        );
                return 0;
            }
        );
        return command;
    }

    static async Task<ImportImageReply> SendAsync(
        ClusterConnection cluster,
        ImportImageStart start,
        string path,
        CancellationToken token
    )
    {
        await using var archive = Open(path);
        using var progress = ProgressDisplay.OnConsole();
        using var bar = progress.Start(path == "-" ? "standard input" : path, archive.CanSeek ? archive.Length : null);
        var chunk = new byte[ChunkBytes];
        var (isConsumed, lastFailure) = (false, "");
        return await cluster.AskAsync(async client =>
        {
            if (archive.CanSeek)
                archive.Position = 0;
            else if (isConsumed)
                throw new CliException($"{lastFailure}; a pipe can't be read again, so repeat the command");
            bar.Reset();
            using var call = client.ImportImage(cancellationToken: token);
            try
            {
                await call.RequestStream.WriteAsync(new ImportImageRequest { Start = start }, token);
                isConsumed = true;
                int read;
                while (
                    (read = await archive.ReadAtLeastAsync(chunk, chunk.Length, throwOnEndOfStream: false, token)) > 0
                )
                {
                    await call.RequestStream.WriteAsync(
                        new ImportImageRequest { Data = ByteString.CopyFrom(chunk, 0, read) },
                        token
                    );
                    bar.Advance(read);
                }

                await call.RequestStream.CompleteAsync();
            }
            catch (Exception broken)
                when (!token.IsCancellationRequested && broken is (RpcException or InvalidOperationException))
            {
                // The server has ended the call, which a write may see as a cancellation; the response says why.
            }

            try
            {
                return await call.ResponseAsync;
            }
            catch (RpcException failure)
            {
                lastFailure = failure.Status.Detail;
                throw;
            }
        });
    }

    /// <exception cref="CliException">The path is not there.</exception>
    static Stream Open(string path)
    {
        if (path == "-")
            return Console.OpenStandardInput();
        if (File.Exists(path))
            return File.OpenRead(path);
        if (!Directory.Exists(path))
            throw new CliException($"{path} does not exist");

        // A layout in a directory travels as a tar, through a file that has no name any more when it is read.
        var packed = new FileStream(
            Path.GetTempFileName(),
            FileMode.Create,
            FileAccess.ReadWrite,
            FileShare.None,
            4096,
            FileOptions.DeleteOnClose
        );
        TarFile.CreateFromDirectory(path, packed, includeBaseDirectory: false);
        return packed;
    }
}
