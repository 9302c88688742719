using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Oci;
using Orchestrator.Oci.Client;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary><c>orch image push</c>: copies an image of the cluster to another registry, through this machine.</summary>
static class PushCommand
{
    /// <summary>Uploads at a time, as in Docker.</summary>
    const int Parallelism = 5;

    public static Command Create(SharedOptions shared)
    {
        var name = new Argument<string>("name") { Description = "an image in the cluster's registry" };
        var destination = new Argument<string>("destination")
        {
            Description = "its name in the other registry; the image's own name by default",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var insecure = new Option<bool>("--insecure")
        {
            Description = "use HTTP without TLS, as for a loopback address",
        };
        var certificates = new Option<string>("--certs-dir")
        {
            Description = "has HOST[:PORT]/ca.crt for a registry with a private CA",
            DefaultValueFactory = _ =>
                OperatingSystem.IsLinux()
                    ? "/etc/docker/certs.d"
                    : Path.Join(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".docker", "certs.d"),
        };
        var command = new Command(
            "push",
            "Copy an image from the cluster's registry to an outside registry, with the login of `docker login`.\n"
                + "To bring an image into the cluster, use `orch image import` or `orch image build`."
        )
        {
            name,
            destination,
            insecure,
            certificates,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var source = parsed.GetRequiredValue(name);
                var target = TargetOf(source, parsed.GetValue(destination));
                RegistryOptions options = new()
                {
                    Insecure = parsed.GetValue(insecure) ? [target.Registry] : new HashSet<string>(),
                    AuthFile = AuthFile(),
                    CertificateDirectory = parsed.GetValue(certificates),
                };
                using var cluster = shared.Connect(parsed);
                var image = await StoredImage.GetAsync(cluster, source, token);
                if (target.Digest is { } digest && image.Root.Digest != digest)
                    throw new CliException($"{image.Summary.Name} has the digest {image.Root.Digest}, not {digest}");
                using Registries registries = new(options, new ImageLimits(), TimeProvider.System);
                var logins = await registries.LoginsAsync(target.Registry, target.Repository, token);
                await PushAsync(
                    image,
                    new(registries.Open(target, logins is [var login, ..] ? login : null, "pull,push")),
                    target.Tag,
                    token
                );
                Console.WriteLine($"{image.Summary.Name} pushed to {target} ({image.Root.Digest})");
                return 0;
            }
        );
        return command;
    }

    static ImageName TargetOf(string source, string? destination)
    {
        if (source.EndsWith(".tar", StringComparison.Ordinal) && File.Exists(source))
            throw new CliException($"{source} is a file; store it in the cluster with `orch image import {source}`");
        var target = ImageName.Parse(destination ?? source);
        return target.Registry == "docker.io" && target.Repository.StartsWith("library/", StringComparison.Ordinal)
            ? throw new CliException(
                $"{destination ?? source} names no outside registry; add a destination, such as "
                    + $"`orch image push {source} registry.example.com/team/{target.Repository.Split('/')[^1]}:1`"
            )
            : target;
    }

    /// <summary>Where `docker login` or `podman login` has written; null if neither has.</summary>
    static string? AuthFile()
    {
        static string? Below(string variable, string path) =>
            Environment.GetEnvironmentVariable(variable) is { Length: > 0 } directory
                ? Path.Combine(directory, path)
                : null;

        string?[] files =
        [
            Below("DOCKER_CONFIG", "config.json")
                ?? Below(OperatingSystem.IsWindows() ? "USERPROFILE" : "HOME", ".docker/config.json"),
            Below("XDG_RUNTIME_DIR", "containers/auth.json"),
        ];
        return Environment.GetEnvironmentVariable("REGISTRY_AUTH_FILE") is { Length: > 0 } named
            ? named
            : files.FirstOrDefault(File.Exists);
    }

    static async Task PushAsync(StoredImage image, ImagePush push, string? tag, CancellationToken token)
    {
        using var progress = ProgressDisplay.OnConsole();
        await Parallel.ForEachAsync(
            image.Blobs,
            new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = token },
            async (blob, cancel) =>
            {
                var label = StoredImage.Label(blob.Digest);
                if (await push.HasBlobAsync(blob.Digest, cancel))
                {
                    progress.WriteLine($"{label} already exists");
                    return;
                }

                using (var bar = progress.Start(label, blob.Size))
                    await push.PutBlobAsync(
                        blob,
                        stream =>
                        {
                            bar.Reset();
                            return image.CopyAsync(blob.Digest, stream, bar, cancel);
                        },
                        cancel
                    );
                progress.WriteLine($"{label} pushed, {ProgressDisplay.Size(blob.Size)}");
            }
        );
        foreach (var (digest, content, outline) in image.Manifests)
            await push.PutManifestAsync(
                digest == image.Root.Digest && tag is not null ? tag : $"{digest}",
                outline.MediaType,
                content,
                token
            );
    }
}
