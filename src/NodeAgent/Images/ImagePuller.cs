using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Oci;
using Orchestrator.Oci.Client;

namespace Orchestrator.NodeAgent.Images;

/// <summary>Downloads and unpacks an image from the first source that has it.</summary>
sealed class ImagePuller(
    BlobStore blobs,
    LayerStore layers,
    RegistryOptions options,
    ImageLimits limits,
    TimeProvider time
) : IDisposable
{
    /// <summary>For each image; containerd's default.</summary>
    const int ParallelDownloads = 3;

    readonly Registries _registries = new(options, limits, time);
    readonly KeyedLock<Digest> _downloads = new();

    /// <summary>From whichever of the cluster's servers can send it.</summary>
    public async Task<ImageContent> FromClusterAsync(
        IEnumerable<RegistryClient> servers,
        ImageName name,
        Digest digest,
        PullProgress progress,
        CancellationToken cancel
    )
    {
        Failures failures = new();
        foreach (var server in servers)
        {
            if (await failures.TryAsync("", () => PullAsync(server, name, digest, progress, cancel)) is { } image)
                return image;
        }

        throw failures.Summary();
    }

    /// <summary>From each mirror and then the registry, with the pod's logins and then the node's.</summary>
    /// <returns>Also the content of the Secret whose login was accepted; null if it was none of them.</returns>
    public async Task<(ImageContent Image, string? Login)> FromOutsideAsync(
        ImageName name,
        IReadOnlyList<(string Secret, string DockerConfig)> secrets,
        PullProgress progress,
        CancellationToken cancel
    )
    {
        Failures failures = new();
        foreach (var mirror in options.Mirrors.Where(mirror => mirror.Serves(name)).Append(null))
        {
            var (host, repository, source) = mirror is null
                ? (name.Registry, name.Repository, "")
                : (mirror.Url.Authority, mirror.RepositoryOf(name), $"mirror {mirror.Url.Authority}: ");
            await foreach (var (origin, login, secret) in LoginsAsync(host, repository, secrets, failures, cancel))
            {
                var registry = mirror is null ? _registries.Open(name, login) : _registries.Open(mirror, name, login);
                var image = await failures.TryAsync(source + origin, () =>
                    PullAsync(registry, name, null, progress, cancel)
                );
                // A wrong tag or login is not the registry's failure.
                options
                    .Outcomes?.For(
                        mirror is null ? DependencyChecks.ImageRegistry : DependencyChecks.RegistryMirror,
                        host
                    )
                    .Record(
                        image is null && failures.Last == ImageFault.Unreachable
                            ? ErrorText.Redact(failures.LastMessage)
                            : null
                    );
                if (image is not null)
                    return (image, secret);
                if (failures.Last is not (ImageFault.Unauthorized or ImageFault.NotFound))
                    break; // another login would not help
            }
        }

        throw failures.Summary();
    }

    public void Dispose() => _registries.Dispose();

    /// <summary>Lazy, so that a credential helper runs only if no Secret did it. Null is anonymous access.</summary>
    async IAsyncEnumerable<(string Origin, RegistryCredential? Login, string? Secret)> LoginsAsync(
        string host,
        string repository,
        IReadOnlyList<(string Secret, string DockerConfig)> secrets,
        Failures failures,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancel
    )
    {
        foreach (var secret in secrets)
        {
            var origin = $"with secret {secret.Secret}: ";
            foreach (
                var login in await failures.TryAsync(origin, () => Task.FromResult(Match(secret.DockerConfig))) ?? []
            )
                yield return (origin, login, secret.DockerConfig);
        }

        var own = await failures.TryAsync("", () => _registries.LoginsAsync(host, repository, cancel)) ?? [];
        foreach (var login in own)
            yield return ("with the node's login: ", login, null);
        yield return (own.Count + secrets.Count > 0 ? "without a login: " : "", null, null);

        IReadOnlyList<RegistryCredential> Match(string text)
        {
            try
            {
                return DockerConfig.Parse(text).Match(host, repository);
            }
            catch (FormatException malformed)
            {
                throw new ImageException(ImageFault.Unauthorized, malformed.Message, malformed);
            }
        }
    }

    async Task<ImageContent> PullAsync(
        RegistryClient registry,
        ImageName name,
        Digest? resolved,
        PullProgress progress,
        CancellationToken cancel
    )
    {
        ImagePull pull = new(registry, blobs, _downloads, limits, progress.Received);
        var image = await pull.ReadAsync(name, resolved ?? await pull.ResolveAsync(name, cancel), cancel);
        progress.Begin(image.Layers.DistinctBy(layer => layer.Blob).Where(IsMissing).Sum(layer => layer.SizeBytes));
        using SemaphoreSlim slots = new(ParallelDownloads);
        await layers.UnpackAsync(image, FetchAsync, cancel);
        return image;

        bool IsMissing(ImageLayer layer) => !blobs.Contains(layer.Blob);

        async Task FetchAsync(ImageLayer layer, CancellationToken token)
        {
            if (!IsMissing(layer))
                return;
            await slots.WaitAsync(token);
            try
            {
                await pull.FetchAsync(layer, token);
            }
            finally
            {
                slots.Release();
            }
        }
    }

    /// <summary>Why each source and login failed, for one message.</summary>
    sealed class Failures
    {
        readonly List<string> _messages = [];

        public ImageFault Last { get; private set; } = ImageFault.Unreachable;

        public string LastMessage { get; private set; } = "";

        public async Task<T?> TryAsync<T>(string origin, Func<Task<T>> attempt)
            where T : class
        {
            try
            {
                return await attempt();
            }
            catch (ImageException failed)
            {
                _messages.Add(origin + failed.Message);
                (Last, LastMessage) = (failed.Fault, failed.Message);
                return null;
            }
        }

        public ImageException Summary() => new(Last, string.Join("; ", _messages.Distinct()));
    }
}
