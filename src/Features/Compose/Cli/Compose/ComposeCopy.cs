using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Native;
using Orchestrator.Contracts;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary><c>orch compose cp</c>, with the path rules of <c>docker cp</c>. The container needs no tar, and may be stopped.</summary>
sealed class ComposeCopy(ContainerClient container, bool followLink, bool keepOwners, CancellationToken token)
{
    /// <summary>Without set-id bits.</summary>
    const uint Permissions = 0b111_111_111;

    public static Command Create(ComposeOptions options)
    {
        Argument<string> source = new("source")
        {
            Description = "a local path, or SERVICE:PATH; DIRECTORY/. for its content",
        };
        Argument<string> destination = new("destination") { Description = "the other of the two" };
        Option<bool> archive = new("--archive", "-a") { Description = "give uploaded files to the container's user" };
        Option<bool> follow = new("--follow-link", "-L") { Description = "follow a link at the source" };
        var index = ComposeOptions.Index();
        Command command = new("cp", "Copy files to all containers of a service, or from its first.")
        {
            source,
            destination,
            archive,
            follow,
            index,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var (from, to) = (Split(parsed.GetRequiredValue(source)), Split(parsed.GetRequiredValue(destination)));
                if ((from.Service is null) == (to.Service is null) || from.Path is "" or "-" || to.Path is "" or "-")
                    throw new CliException(
                        "give one local path and one SERVICE:PATH; for a stream, use `exec -T SERVICE tar`"
                    );
                var (project, service) = (options.Load(parsed), $"{from.Service}{to.Service}");
                using var objects = options.Connect(parsed, project);
                var pods = (await new ServiceControl(objects, project).PodsAsync([service], token))
                    .Where(
                        (pod, i) =>
                            !pod.IsTerminal() && i + 1 == (parsed.GetValue(index) ?? (from.Service is null ? i + 1 : 1))
                    )
                    .ToList();
                if (pods.Count == 0)
                    throw new CliException($"no container found for service \"{service}\"");
                foreach (var pod in pods)
                {
                    ComposeCopy copy = new(
                        new(objects.Cluster, pod),
                        parsed.GetValue(follow),
                        !parsed.GetValue(archive),
                        token
                    );
                    await (
                        from.Service is null
                            ? copy.UploadAsync(from.Path, to.Path)
                            : copy.DownloadAsync(from.Path, to.Path)
                    );
                }

                return 0;
            }
        );
        return command;
    }

    static (string? Service, string Path) Split(string text) =>
        text.Split(':', 2) is [[not ('.' or '/'), ..] service, var path] && !Path.IsPathFullyQualified(text)
            ? (service, path)
            : (null, SlashPath.FromLocal(text));

    /// <param name="isOntoDirectory">Null if nothing is at the destination.</param>
    static string TargetOf(string source, ContainerFile found, string destination, bool? isOntoDirectory) =>
        (found.Type == ContainerFile.DirectoryType, isOntoDirectory) switch
        {
            (_, true) => Path.GetFileName(source.TrimEnd('/')) is not ("." or "..") and var name
                ? SlashPath.Join(destination, name)
                : destination,
            (true, false) => throw new CliException($"can't copy a directory to the file {destination}"),
            (false, _) when destination.EndsWith('/') => throw new CliException($"there is no directory {destination}"),
            _ => destination,
        };

    async Task UploadAsync(string source, string destination)
    {
        LocalTree tree = new(followLink ? new LocalFiles().RealPath(Path.GetFullPath(source)) : source);
        if (tree.List().Values.ToList() is not [var top, ..] files)
            throw new CliException($"{source} does not exist");
        if (!keepOwners)
            files.ForEach(file => file.ClearUid());
        var there = await container.ListAsync(new() { Path = destination, FollowLink = true }, token);
        var target = TargetOf(
            source,
            top,
            destination,
            there is [var entry] ? entry.Type == ContainerFile.DirectoryType : null
        );
        if (await container.WriteAsync(new() { Path = target }, files, tree.Open, null, token) is [var skipped, ..])
            throw new CliException(
                $"can't write {SlashPath.Join(target, skipped.Path)}: its parent does not exist, or a directory is in its place"
            );
    }

    async Task DownloadAsync(string source, string destination)
    {
        // The node is not trusted: an entry is written only right inside a directory that this copy has checked.
        HashSet<string?> directories = [];
        (string? Root, FileStream? Content, DateTime Modified) current = default;
        try
        {
            ReadFiles request = new()
            {
                Path = source,
                Recursive = true,
                Content = true,
                FollowLink = followLink || Path.GetFileName(source) is "" or ".",
            };
            await container.CallAsync(new() { Read = request }, null, ReceiveAsync, token);
        }
        finally
        {
            Close();
        }

        if (current.Root is null)
            throw new CliException($"{source} does not exist in pod {container.Pod.Name}");

        Task ReceiveAsync(ExecReply reply)
        {
            if (reply.File is not { } file)
                return current.Content?.WriteAsync(reply.Stdout.Memory, token).AsTask() ?? Task.CompletedTask;
            Close();
            if (
                OperatingSystem.IsWindows() && (file.Type == ContainerFile.LinkType || !WindowsFiles.CanName(file.Path))
            )
                return current.Root is null
                    ? throw new CliException($"{source} is a link; copy its target with --follow-link")
                    : Console.Error.WriteLineAsync(
                        $"warning: {Uri.EscapeDataString(Path.GetFileName(file.Path))} is not copied: it is a link, or has a path that Windows does not allow"
                    );
            if (
                current.Root is null
                    ? file.Path.Length > 0
                    : !directories.Contains(PosixPath.Parent(file.Path))
                        || Path.GetFileName(file.Path) is "" or "." or ".."
                        || file.Path.StartsWith('/')
            )
                throw new CliException("the node sent a file outside of what was asked for; the copy is stopped");
            var isThere = Directory.Exists(destination);
            var root = current.Root
                ?? TargetOf(
                    source,
                    file,
                    isThere ? $"{destination}/." : destination,
                    Path.Exists(destination) ? isThere : null
                );
            current = (
                root,
                Create(Path.Join(root, file.Path), file),
                DateTime.UnixEpoch.AddTicks(file.ModifiedNanoseconds / TimeSpan.NanosecondsPerTick)
            );
            if (file.Type == ContainerFile.DirectoryType)
                directories.Add(file.Path);
            return Task.CompletedTask;
        }

        void Close()
        {
            using var content = current.Content;
            current.Content = null;
            if (content is not null)
                File.SetLastWriteTimeUtc(content.SafeFileHandle, current.Modified);
        }
    }

    /// <returns>For a regular file, where its content goes.</returns>
    static FileStream? Create(string path, ContainerFile file)
    {
        var (mode, there) = ((UnixFileMode)(file.Mode & Permissions), new LocalFiles().Stat(path)?.Kind);
        if (file.Type is not (ContainerFile.DirectoryType or ContainerFile.FileType or ContainerFile.LinkType))
        {
            Console.Error.WriteLine($"warning: {path} is not copied: it is a socket, pipe or device");
            return null;
        }

        // Anything else stays, and makes the creation fail.
        if (there is FileKind.File or FileKind.Link && Path.GetDirectoryName(path) != "/dev")
            File.Delete(path);
        if (file.Type == ContainerFile.FileType)
            return FileModes.CreateNew(path, mode);
        if (file.Type == ContainerFile.LinkType)
            File.CreateSymbolicLink(path, file.LinkTarget);
        else
            FileModes.CreateDirectory(path, mode | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return null;
    }
}
