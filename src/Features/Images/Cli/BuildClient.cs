using System.Net;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>Has the cluster build an image: sends the Dockerfile, serves the context and shows the progress.</summary>
static class BuildClient
{
    /// <summary>Of all secrets together, which travel in one message with the Dockerfile.</summary>
    const int MaxSecretBytes = 1 << 20;

    /// <returns>The digest of the image's manifest or, for several platforms, of their index.</returns>
    /// <exception cref="CliException">The input is wrong, or the build failed.</exception>
    public static async Task<string> BuildAsync(
        ClusterConnection cluster,
        BuildOptions options,
        TextWriter progress,
        CancellationToken token
    )
    {
        if (!Directory.Exists(options.Context))
            throw new CliException($"the build context {options.Context} is not a directory");
        var start = StartOf(options, progress);
        var root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.Context));
        BuildHashCache hashes = new(BuildHashCache.DefaultDirectory, root);
        var directories = NamedContexts.AddTo(start, options.Contexts);
        var named = options.Omitted is null ? null : NamedSources.Of(start);
        var contexts = directories.ToDictionary(
            each => each.Key,
            each => new BuildContext(
                each.Value,
                ReadIgnoreFile(each.Value, null),
                new(BuildHashCache.DefaultDirectory, each.Value),
                options.Omitted?.Below(each.Value, named?[each.Key] ?? [])
            )
        );
        contexts[""] = new(
            root,
            ReadIgnoreFile(options.Context, options.DockerfileText is null ? start.DockerfileName : null),
            hashes,
            options.Omitted?.Below(root, named?[""] ?? [])
        );
        start.PreferredNode = hashes.Node;
        try
        {
            do
            {
                using var call = await cluster.OpenBuildAsync(token);
                await SendAsync(call.RequestStream, [new BuildRequest { Start = start }], token);
                start.Built.Add(await FollowAsync(call, contexts, start, hashes, progress, token));
            } while (start.Built.Count < start.Architectures.Count);
            return start.Built[^1];
        }
        catch (RpcException failure)
            when (ClusterConnection.IsLost(failure) && failure.Status.DebugException is not null)
        {
            throw new CliException("the connection to the server was lost; build again, finished steps are cached");
        }
        catch (UnauthorizedAccessException unreadable)
        {
            throw new CliException($"{unreadable.Message} If the image does not need it, add it to .dockerignore.");
        }
        finally
        {
            Save(hashes, progress);
            if (contexts[""].CrlfScript is { } script)
                progress.WriteLine($"warning: {script} has CRLF line ends, so Linux can't run it; save it with LF");
        }
    }

    static BuildStart StartOf(BuildOptions options, TextWriter progress)
    {
        var name = options.DockerfileText is null
            ? options.Dockerfile ?? FindDockerfile(options.Context)
            : "Dockerfile";
        var text = options.DockerfileText ?? ReadDockerfile(name);
        var parsed = Dockerfile.Parse(text);
        if (parsed.Problems.Count > 0)
            throw new CliException(Problem.Format(name, parsed.Problems));
        foreach (var warning in parsed.Warnings)
            progress.WriteLine($"warning: {warning.Format(name)}");
        if (options.Secrets.Values.Sum(secret => (long)secret.Length) > MaxSecretBytes)
            throw new CliException($"the build's secrets are larger than {MaxSecretBytes >> 20} MiB together");
        BuildStart start = new()
        {
            Tags = { options.Tags.Select(CheckTag) },
            Dockerfile = text,
            DockerfileName = name,
            Target = options.Target ?? "",
            Args = { options.Args.ToDictionary() },
            Labels = { options.Labels.ToDictionary() },
            Secrets =
            {
                options.Secrets.ToDictionary(secret => secret.Key, secret => ByteString.CopyFrom(secret.Value)),
            },
            TargetNamespace = options.Namespace,
            NoCache = options.NoCache,
            Pull = options.Pull,
            NoNetwork = options.NoNetwork,
            Node = options.Node ?? "",
        };
        PlatformRequest.AddTo(start, options, Console.Error);
        foreach (var host in options.ExtraHosts)
        {
            if (host.Split(['=', ':'], 2) is not [var hostName, var ip] || !IPAddress.TryParse(ip, out var address))
                throw new CliException($"the extra host \"{host}\" is not NAME=IP");
            start.Hosts[hostName] = address.ToString();
        }

        return start;
    }

    static string CheckTag(string tag)
    {
        try
        {
            return ImageName.Parse(tag).Digest is null
                ? tag
                : throw new CliException($"{tag} has a digest; name a built image as NAME or NAME:TAG");
        }
        catch (ImageException invalid)
        {
            throw new CliException(invalid.Message);
        }
    }

    static string FindDockerfile(string context) =>
        ((string[])["Dockerfile", "dockerfile", "Containerfile"])
            .Select(name => context == "." ? name : Path.Join(context, name))
            .FirstOrDefault(File.Exists)
        ?? throw new CliException($"{context} has no Dockerfile; add one, or name another file with -f");

    static string ReadDockerfile(string path) =>
        !File.Exists(path) ? throw new CliException($"the Dockerfile {path} does not exist")
        : new FileInfo(path).Length > 4L * Dockerfile.MaxLength
            ? throw new CliException($"{path}: the file is longer than {Dockerfile.MaxLength} characters")
        : File.ReadAllText(path);

    // A Dockerfile's own ignore file replaces the context's.
    static PathFilter ReadIgnoreFile(string context, string? dockerfile)
    {
        var path =
            dockerfile is not null && File.Exists(dockerfile + ".dockerignore")
                ? dockerfile + ".dockerignore"
                : Path.Join(context, ".dockerignore");
        if (!File.Exists(path))
            path = Path.Join(context, ".containerignore");
        if (!File.Exists(path))
            return PathFilter.None;
        var (filter, problems) = PathFilter.ParseIgnoreFile(File.ReadAllText(path));
        return problems.Count == 0 ? filter : throw new CliException(Problem.Format(path, problems));
    }

    static async Task<string> FollowAsync(
        AsyncDuplexStreamingCall<BuildRequest, BuildReply> call,
        Dictionary<string, BuildContext> contexts,
        BuildStart start,
        BuildHashCache hashes,
        TextWriter progress,
        CancellationToken token
    )
    {
        BuildOutput output = new(progress);
        await foreach (var reply in call.ResponseStream.ReadAllAsync(token))
        {
            output.Show(reply);
            if (reply.HasNode)
            {
                PlatformRequest.Confirm(start, reply.Targets, Console.Error);
                var architecture = reply.Targets.Architectures.ElementAtOrDefault(start.Built.Count);
                progress.WriteLine(
                    $"Building on node {reply.Node}{(architecture is null ? "" : $" for linux/{architecture}")}"
                );
                if (start.Built.Count == 0)
                    hashes.BuiltOn(reply.Node);
            }
            else if (reply.Query is { } query)
                await SendAsync(call.RequestStream, ContextOf(query).Respond(query, token), token);
            else if (reply.HasFailure)
                throw new CliException(output.Explain(reply.Failure));
            else if (reply.HasDigest)
                return reply.Digest;
        }

        throw new CliException("the server ended the build without a result; build again");

        BuildContext ContextOf(ContextQuery query) =>
            contexts.GetValueOrDefault(query.Context)
            ?? throw new CliException($"the node asked for the unknown context {query.Context}");
    }

    static async Task SendAsync(
        IClientStreamWriter<BuildRequest> stream,
        IEnumerable<BuildRequest> requests,
        CancellationToken token
    )
    {
        foreach (var request in requests)
        {
            try
            {
                await stream.WriteAsync(request, token);
            }
            catch (Exception ended) when (ended is RpcException or InvalidOperationException)
            {
                return; // the response stream says why the call ended
            }
        }
    }

    static void Save(BuildHashCache hashes, TextWriter progress)
    {
        try
        {
            hashes.Save();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            progress.WriteLine($"warning: the next build will read every file again: {failure.Message}");
        }
    }

    /// <summary>Writes steps, notes and the output of RUN, each on lines of its own.</summary>
    sealed class BuildOutput(TextWriter writer)
    {
        const int TailLength = 2000;

        readonly Decoder _decoder = Encoding.UTF8.GetDecoder();
        string _tail = "";

        public void Show(BuildReply reply)
        {
            if (reply.HasOutput)
            {
                var letters = new char[Encoding.UTF8.GetMaxCharCount(reply.Output.Length)];
                var text = new string(letters, 0, _decoder.GetChars(reply.Output.Span, letters, flush: false));
                writer.Write(text);
                _tail += text;
                _tail = _tail[Math.Max(0, _tail.Length - TailLength)..];
                return;
            }

            if (_tail is [.., not '\n'])
            {
                writer.WriteLine();
                _tail += "\n";
            }

            if (reply.HasNote)
                writer.WriteLine($"  {reply.Note}");
            else if (reply.HasStep)
            {
                writer.WriteLine(reply.Step);
                _tail = "";
            }
        }

        /// <summary>Adds the failed step's last output, if it was not shown.</summary>
        public string Explain(string failure) => writer == TextWriter.Null ? $"{failure}\n{_tail}".TrimEnd() : failure;
    }
}
