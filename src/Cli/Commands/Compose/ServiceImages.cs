using System.CommandLine;
using System.Text.Json;
using Grpc.Core;
using Orchestrator.Cli.Commands.Images;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Files;
using Orchestrator.Model.Meta;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Commands.Compose;

/// <summary>Builds a project's images into the cluster's registry: <c>orch compose build</c>, and a step of <c>up</c>.</summary>
sealed class ServiceImages(ClusterConnection cluster)
{
    public bool NoCache { get; init; }

    public bool Pull { get; init; }

    public static Command Create(ComposeOptions options)
    {
        var services = ComposeOptions.Services();
        Option<bool> noCache = new("--no-cache") { Description = "run every instruction again" };
        Option<bool> pull = new("--pull") { Description = "look for newer base images" };
        Command command = new("build", "Build the project's images into the cluster's registry.")
        {
            services,
            noCache,
            pull,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var project = options.Load(parsed, parsed.GetValue(services), withoutDependencies: true);
                var converted = ProjectConverter.Convert(
                    project,
                    new(options.NamespaceOf(parsed, project).Name) { Cluster = new([], [], false) }
                );
                if (!options.Report(project))
                    return 1;
                using var cluster = options.Shared.Connect(parsed);
                ServiceImages images = new(cluster)
                {
                    NoCache = parsed.GetValue(noCache),
                    Pull = parsed.GetValue(pull),
                };
                foreach (var (service, image) in await images.BuildAsync(converted.Services, token))
                    Console.WriteLine($"{service}: {image}");
                return 0;
            }
        );
        return command;
    }

    /// <summary>The built images that the services run now.</summary>
    public static Dictionary<string, string> Running(ConvertedProject converted, IReadOnlyList<Resource> live) =>
        (
            from service in converted.Services
            let tag = service.Files?.Tag ?? service.Image
            let image = live.Where(each => service.Workloads.Contains(each.Key))
                .Select(each => ProjectChanges.PodSpecOf(each)?.Containers[0].Image)
                .FirstOrDefault()
            where image?.StartsWith($"{tag}@", StringComparison.Ordinal) == true
            select (service.Name, image)
        ).ToDictionary();

    /// <summary>Reads the images that are in the cluster's registry. Of others only the nodes know more.</summary>
    public static async Task<Dictionary<string, ImageSettings>> InspectAsync(
        ClusterConnection cluster,
        IReadOnlyList<ConvertedService> services,
        Dictionary<string, string> built,
        CancellationToken token
    )
    {
        Dictionary<string, ImageSettings> found = [];
        foreach (
            var same in services.GroupBy(each => built.GetValueOrDefault(each.Name, each.Image), each => each.Name)
        )
        {
            try
            {
                // Asked first, because a server without a registry is no error here.
                await cluster.AskRegistryAsync(client =>
                    client.GetAsync(new() { Name = same.Key }, cancellationToken: token).ResponseAsync
                );
                var image = await StoredImage.GetAsync(cluster, same.Key, token);
                if (
                    image.Manifests.FirstOrDefault(each => each.IsImage)?.Outline.Blobs[0] is not { } config
                    || config.Size > new ImageLimits().ConfigBytes
                )
                    continue;
                var settings = ImageSettings.Read(await image.ReadAsync(config.Digest, token));
                foreach (var service in same)
                    found[service] = settings;
            }
            catch (RpcException elsewhere)
                when (elsewhere.StatusCode
                        is StatusCode.NotFound
                            or StatusCode.PermissionDenied
                            or StatusCode.Unimplemented
                )
            {
                // The converter warns where a service needs what only its image knows.
            }
            catch (JsonException malformed)
            {
                throw new CliException($"the configuration of the image {same.Key} is not JSON: {malformed.Message}");
            }
        }

        return found;
    }

    /// <returns>Each service's image by its digest, so that a rebuild rolls out and a rollback goes back.</returns>
    public async Task<Dictionary<string, string>> BuildAsync(
        IReadOnlyList<ConvertedService> services,
        CancellationToken token
    )
    {
        Dictionary<string, string> images = [];
        // One after the other and in the file's order, because a Dockerfile may start from an earlier service's image.
        foreach (var service in services.Where(each => each.Build is not null))
            images[service.Name] = await BuildAsync(service.Name, OptionsOf(service.Build!), token);
        foreach (var service in services)
        {
            // A worker often names the image that the web service builds.
            if (
                service.Build is null
                && services.LastOrDefault(other => other.Build?.Tags.Contains(service.Image) == true) is { } builder
            )
                images[service.Name] = $"{service.Image}@{images[builder.Name].Split('@')[^1]}";
            if (service.Files is { } files)
                images[service.Name] = await WithFilesAsync(
                    service.Name,
                    files,
                    images.GetValueOrDefault(service.Name, service.Image),
                    token
                );
        }

        return images;
    }

    BuildOptions OptionsOf(ImageBuild build) =>
        new()
        {
            Context = build.Context,
            Tags = build.Tags,
            Contexts = build.Contexts,
            Dockerfile = build.Dockerfile,
            DockerfileText = build.DockerfileText,
            Target = build.Target,
            Args = build.Args,
            Labels = build.Labels,
            Secrets = build.Secrets,
            ExtraHosts = build.ExtraHosts,
            NoCache = NoCache || build.NoCache,
            Pull = Pull || build.Pull,
            NoNetwork = build.NoNetwork,
        };

    async Task<string> BuildAsync(string service, BuildOptions options, CancellationToken token)
    {
        await Console.Error.WriteLineAsync($"{service}: building {options.Tags[0]}");
        try
        {
            return $"{options.Tags[0]}@{await BuildClient.BuildAsync(cluster, options, Console.Error, token)}";
        }
        catch (CliException failure)
        {
            throw new CliException($"service {service}: {failure.Message}");
        }
    }

    /// <summary>The context is a copy, because the files come from several places and no .dockerignore applies to them.</summary>
    async Task<string> WithFilesAsync(string service, FilesImage files, string baseImage, CancellationToken token)
    {
        // Always the same path, because the build client remembers by it which node has the cache.
        var path = Path.Join(BuildHashCache.DefaultDirectory, files.Tag);
        Directory.CreateDirectory(BuildHashCache.DefaultDirectory);
        await using FileStream turn = new($"{path}.lock", FileMode.Create, FileAccess.Write, FileShare.None);
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
        var context = Directory.CreateDirectory(
            path,
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        );
        try
        {
            var root = context.CreateSubdirectory("files").FullName;
            foreach (var file in files.Files)
                Copy(file, Path.Join(root, file.Path));
            // The image's name is an argument, so that it can't add instructions.
            BuildOptions options = new()
            {
                Context = context.FullName,
                Tags = [files.Tag],
                DockerfileText = $"ARG BASE\nFROM $BASE\nCOPY files {FilesImage.Directory}\n",
                Args = new Dictionary<string, string> { ["BASE"] = baseImage },
            };
            return await BuildAsync(service, options, token);
        }
        finally
        {
            context.Delete(recursive: true);
        }
    }

    static void Copy(MountedFile file, string target)
    {
        if (file.Entry.Kind == FileKind.Link)
            File.CreateSymbolicLink(
                target,
                new FileInfo(file.Source).LinkTarget
                    ?? throw new IOException($"{file.Source} changed while it was read")
            );
        else if (file.Entry.Kind == FileKind.File)
            File.Copy(file.Source, target);
        else
            File.SetUnixFileMode(
                Directory.CreateDirectory(target).FullName,
                file.Entry.Mode | UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
    }
}
