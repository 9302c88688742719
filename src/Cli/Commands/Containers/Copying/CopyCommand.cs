using System.CommandLine;
using System.Formats.Tar;
using System.IO.Pipelines;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Cli.Commands.Containers.Copying;

/// <summary><c>orch cp</c>: copies files to or from a container, through the container's own tar.</summary>
sealed class CopyCommand(ClusterConnection cluster, ExecStart container)
{
    /// <summary>Of a command's standard error only so much is kept: a container can write without end.</summary>
    const int MaxErrorLength = 4096;

    public static Command Create(SharedOptions shared)
    {
        var source = new Argument<string>("source") { Description = "a local path, or [namespace/]pod:path" };
        var destination = new Argument<string>("destination")
        {
            Description = "the other of the two; an existing directory is copied into",
        };
        var name = new Option<string>("--container", "-c") { Description = "container name, if the pod has several" };
        var command = new Command("cp", "Copy files to or from a container that has tar.")
        {
            source,
            destination,
            name,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var (from, to) = (
                    Location.Parse(parsed.GetRequiredValue(source)),
                    Location.Parse(parsed.GetRequiredValue(destination))
                );
                if ((from.Pod is null) == (to.Pod is null))
                    throw new CliException("exactly one of source and destination must be in a pod, as pod:path");
                var remote = from.Pod is null ? to : from;
                using var cluster = shared.Connect(parsed);
                var copy = new CopyCommand(
                    cluster,
                    new ExecStart
                    {
                        Namespace = remote.Namespace ?? shared.Namespace(parsed),
                        Pod = remote.Pod,
                        Container = parsed.GetValue(name) ?? "",
                    }
                );
                return from.Pod is null
                    ? await copy.UploadAsync(from.Path, to.Path, token)
                    : await copy.DownloadAsync(from.Path, to.Path, token);
            }
        );
        return command;
    }

    /// <summary>A directory and the name in it; the name is <c>.</c> if the path ends in none.</summary>
    static (string Directory, string Name) Split(string path)
    {
        var trimmed = path.TrimEnd('/');
        return Path.GetFileName(trimmed) is not ("" or "." or "..") and var name
            ? (trimmed[..^name.Length] is { Length: > 0 } parent ? parent : ".", name)
            : (path, ".");
    }

    async Task<int> DownloadAsync(string remote, string local, CancellationToken token)
    {
        var (directory, name) = Split(remote);
        var extraction = new TarExtraction(name, Directory.Exists(local) ? Path.Combine(local, name) : local);
        var pipe = new Pipe();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(token);
        var receiving = ReceiveAsync();
        try
        {
            await extraction.RunAsync(pipe.Reader.AsStream(), token);
            await receiving;
        }
        finally
        {
            await stop.CancelAsync();
        }

        foreach (var skipped in extraction.Skipped)
            await Console.Error.WriteLineAsync($"error: {skipped}");
        return extraction.Skipped.Count == 0 ? 0 : 1;

        async Task ReceiveAsync()
        {
            try
            {
                Check(
                    await ExecAsync(
                        ["tar", "-cf", "-", "-C", directory, $"./{name}"],
                        null,
                        pipe.Writer.AsStream(),
                        stop.Token
                    )
                );
                await pipe.Writer.CompleteAsync();
            }
            catch (Exception failure)
            {
                await pipe.Writer.CompleteAsync(failure); // the extraction throws it at its next read
                throw;
            }
        }
    }

    async Task<int> UploadAsync(string local, string remote, CancellationToken token)
    {
        if (!Path.Exists(local))
            throw new CliException($"{local} does not exist");
        var isDirectory =
            remote.EndsWith('/') || (await ExecAsync(["test", "-d", remote], null, Stream.Null, token)).Exit == 0;
        var (directory, name) = isDirectory ? (remote, Split(local).Name) : Split(remote);
        Check(await ExecAsync(["tar", "-xmf", "-", "-C", directory], PackAsync, Stream.Null, token));
        return 0;

        async Task PackAsync(Stream archive)
        {
            await using var tar = new TarWriter(archive, TarEntryFormat.Gnu, leaveOpen: true);
            var root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(local));
            await AddAsync(tar, new LocalFiles().RealPath(root), name, token);
        }
    }

    /// <summary>Symbolic links are copied as links, and not followed.</summary>
    static async Task AddAsync(TarWriter tar, string path, string name, CancellationToken token)
    {
        await tar.WriteEntryAsync(path, name, token);
        if (new DirectoryInfo(path) is not { Exists: true, LinkTarget: null } directory)
            return;
        foreach (var child in directory.EnumerateFileSystemInfos())
            await AddAsync(tar, child.FullName, $"{name}/{child.Name}", token);
    }

    static void Check((int Exit, string Errors) tar)
    {
        if (tar.Exit != 0)
            throw new CliException($"tar in the container ended with {tar.Exit}: {tar.Errors}");
    }

    /// <param name="write">Writes the command's standard input; null for none.</param>
    async Task<(int Exit, string Errors)> ExecAsync(
        string[] command,
        Func<Stream, Task>? write,
        Stream output,
        CancellationToken token
    )
    {
        using var call = await cluster.OpenAsync(client => client.Exec(cancellationToken: token));
        await call.RequestStream.WriteAsync(
            new ExecRequest
            {
                Start = new ExecStart(container) { Command = { command }, Stdin = write is not null },
            },
            token
        );
        var input = new Pipe();
        var (writing, sending, ending) = (WriteAsync(), SendAsync(), ReceiveAsync());
        if (await Task.WhenAny(writing, ending) == writing)
            await writing; // a file that can't be read ends the call
        var outcome = await ending;
        if (outcome.Exit == 0)
            await Task.WhenAll(writing, sending);
        return outcome;

        async Task WriteAsync()
        {
            if (write is not null)
                await write(input.Writer.AsStream());
            await input.Writer.CompleteAsync();
        }

        async Task SendAsync()
        {
            try
            {
                for (var done = false; !done; )
                {
                    var read = await input.Reader.ReadAsync(token);
                    var data = UnsafeByteOperations.UnsafeWrap(System.Buffers.BuffersExtensions.ToArray(read.Buffer));
                    input.Reader.AdvanceTo(read.Buffer.End);
                    done = read.IsCompleted;
                    if (data.Length > 0)
                        await call.RequestStream.WriteAsync(new ExecRequest { Stdin = data }, token);
                }

                await call.RequestStream.CompleteAsync();
            }
            catch (Exception ended)
                when (ended is RpcException or InvalidOperationException or OperationCanceledException)
            {
                await input.Reader.CompleteAsync(); // the response tells how the command ended
            }
        }

        async Task<(int Exit, string Errors)> ReceiveAsync()
        {
            var errors = new StringBuilder();
            await foreach (var reply in call.ResponseStream.ReadAllAsync(token))
            {
                if (reply.PartCase == ExecReply.PartOneofCase.ExitCode)
                    return (reply.ExitCode, errors.ToString().Trim());
                if (reply.PartCase == ExecReply.PartOneofCase.Stdout)
                    await output.WriteAsync(reply.Stdout.Memory, token);
                else if (errors.Length < MaxErrorLength)
                    errors.Append(reply.Stderr.ToStringUtf8());
            }

            throw new CliException("the connection to the container was lost; the copy may be incomplete");
        }
    }

    /// <param name="Pod">Null for a local path.</param>
    sealed record Location(string? Namespace, string? Pod, string Path)
    {
        /// <summary>A local path with a colon in it is written with a leading <c>./</c> or <c>/</c>.</summary>
        public static Location Parse(string text) =>
            text.Split(':', 2) switch
            {
                [""] or ["", _] or [_, ""] => throw new CliException(
                    $"\"{text}\" is not a path; write a local one, or pod:path"
                ),
                _ when System.IO.Path.IsPathFullyQualified(text) => new(null, null, SlashPath.FromLocal(text)),
                [[not ('.' or '/'), ..] pod, var path] => pod.Split('/') switch
                {
                    [var name] => new(null, name, path),
                    [var @namespace, { Length: > 0 } name] => new(@namespace, name, path),
                    _ => throw new CliException($"{pod} names no pod; write pod or namespace/pod"),
                },
                _ => new(null, null, SlashPath.FromLocal(text)),
            };
    }
}
