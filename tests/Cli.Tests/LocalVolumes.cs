using System.Threading.Channels;
using Google.Protobuf;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Tests;

/// <summary>A node's file operations on a directory of this machine, without links and owners.</summary>
static class LocalVolumes
{
    public static async Task ServeAsync(
        string root,
        ContainerOperation operation,
        ChannelReader<Frame> input,
        Action<ExecReply> send
    )
    {
        if (operation.Read is { } read)
        {
            foreach (var (path, file) in new LocalTree(root + read.Path).List(_ => !read.Recursive))
            {
                send(new() { File = file });
                if (read.Content)
                    send(new() { Stdout = ByteString.CopyFrom(File.ReadAllBytes(Path.Join(root + read.Path, path))) });
            }
        }
        else
        {
            Directory.CreateDirectory(Path.GetDirectoryName(root + operation.Write.Path) ?? "");
            while (await NextAsync() is { File: { } file })
            {
                List<byte> content = [];
                while (file.Type == ContainerFile.FileType && content.Count < file.Size)
                    content.AddRange((await NextAsync())?.Stdin ?? throw new EndOfStreamException());
                if (!Write(Path.Join(root + operation.Write.Path, file.Path), file, [.. content]))
                    send(new() { File = file });
            }
        }

        send(new() { ExitCode = 0 });

        async Task<ExecRequest?> NextAsync() =>
            await input.ReadAsync() is { PartCase: Frame.PartOneofCase.Data } frame
                ? ExecRequest.Parser.ParseFrom(frame.Data)
                : null;
    }

    static bool Write(string path, ContainerFile file, byte[] content)
    {
        var there = new LocalTree(path).List();
        if (file.HasExpectedVersion && file.ExpectedVersion != (there.GetValueOrDefault("")?.Version ?? ""))
            return false;
        if (file.Type == ContainerFile.DirectoryType)
            Directory.CreateDirectory(path);
        else if (file.Type == ContainerFile.FileType)
        {
            File.WriteAllBytes(path, content);
            File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch.AddTicks(file.ModifiedNanoseconds / 100));
        }
        else if (File.Exists(path))
            File.Delete(path);
        else if (there.Count > 1)
            return false;
        else
            Directory.Delete(path);
        return true;
    }
}
