using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.PodSecurity;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Oci;
using Orchestrator.Reconcile.Policies;
using Orchestrator.Registry;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Builds;

/// <summary>Authorizes a build, relays it between the user and a node, and stores the result in the registry.</summary>
sealed class BuildsService(
    ClusterStore store,
    INodeGateway nodes,
    ClusterRegistry registry,
    ManifestArchitectures architectures
) : Contracts.Builds.BuildsBase
{
    /// <summary>Each that does not respond costs seconds.</summary>
    const int MaxNodesTried = 10;

    /// <summary>How long the result waits for the node to delete the build's files, which may be very many.</summary>
    static readonly TimeSpan CleanUpWait = TimeSpan.FromSeconds(1);

    public override Task Build(
        IAsyncStreamReader<BuildRequest> requestStream,
        IServerStreamWriter<BuildReply> responseStream,
        ServerCallContext context
    ) =>
        RpcErrors.Translated(async () =>
        {
            var (user, token) = (context.User(), context.CancellationToken);
            await context.WriteResponseHeadersAsync([]);
            var start = (await requestStream.MoveNext(token) ? requestStream.Current.Start : null) ?? new BuildStart();
            var tags = Authorize(user, start);
            var state = await store.ReadAsync(token);
            start.User = CacheOwner(state, user, tags.First().Key);
            var platforms = BuildPlatforms.Of(state, start, tags.First().Key);
            start.Platform = platforms.Current is { } architecture ? $"linux/{architecture}" : "";
            start.Egress = CopyIsolation.OfBuild(
                state,
                start.TargetNamespace,
                tags.SelectMany(each => each, (repository, tag) => (repository.Key, tag))
            );
            var (call, node) = await StartAsync(state, platforms.Nodes, PodEgress.Isolates(start.Egress), token);
            await using (call)
            {
                user.Audit?.Annotate("orchestrator/build", $"{string.Join(' ', start.Tags)} on {node}");
                await responseStream.WriteAsync(
                    new BuildReply
                    {
                        Node = node,
                        Targets = new() { Architectures = { platforms.All } },
                    },
                    token
                );
                if (platforms.Current is null && Architectures.Of(state.All<Node>(Node.KindName)) is [_, _, ..] mixed)
                    await responseStream.WriteAsync(
                        new BuildReply
                        {
                            Note =
                                $"for this node's architecture only; the cluster has the platforms {Architectures.ToPlatforms(mixed)}",
                        },
                        token
                    );
                await call.WriteAsync(new BuildRequest { Start = start }.ToByteString(), token);
                await RelayAsync(
                    call,
                    requestStream,
                    reply => responseStream.WriteAsync(reply, token),
                    user,
                    tags,
                    platforms,
                    token
                );
            }

            return true;
        });

    /// <summary>A node keeps a cache for each user's name, which may return with a later namespace of the same name.</summary>
    internal static string CacheOwner(ClusterState state, Caller user, string repository) =>
        ImageOwnership.NamespaceNamed(state, NamespaceImages.NamespaceOf(repository)) is { } home
        && new RegistryIndex(state).OwnersOfName(home.Name) is [var first, ..]
        && first != home.Metadata.Uid
        && !Authorization.Allows(state, user, RegistryAccess.Push(""))
            ? $"{user.Name} (namespace {home.Metadata.Uid})"
            : user.Name;

    /// <returns>The tags by repository.</returns>
    ILookup<string, string> Authorize(Caller user, BuildStart start)
    {
        if (start.Tags.Count == 0)
        {
            Authorization.Require(store.Current, user, RegistryAccess.Push(""));
            throw RpcErrors.Invalid("the first message of a build must name the image");
        }

        try
        {
            var tags = start
                .Tags.Select(ImageName.Parse)
                .ToLookup(RepositoryNames.Of, name =>
                    name.Digest is null ? name.Reference : throw RpcErrors.Invalid($"{name} has a digest; give a tag")
                );
            foreach (var repository in tags)
                registry.RequirePush(user, repository.Key);
            return tags;
        }
        catch (ImageException invalid)
        {
            throw RpcErrors.Invalid(invalid.Message);
        }
    }

    /// <summary>Goes on to the next node if one can't be reached, or is of a release that can't build.</summary>
    async Task<(NodeCall Call, string Node)> StartAsync(
        ClusterState state,
        List<string> candidates,
        bool isIsolated,
        CancellationToken token
    )
    {
        List<string> failures = [];
        foreach (var node in candidates.Take(MaxNodesTried))
        {
            NodeCall? call = null;
            try
            {
                call = await nodes.StartAsync(node, new Call { Build = new BuildCall() }, token);
                var greeting = await call.ReceiveAsync(token); // its name
                if (!isIsolated || (greeting is not null && BuildReply.Parser.ParseFrom(greeting).KnowsIsolation))
                    return (call, node);
                failures.Add($"node {node} can't isolate a build; upgrade it");
                await call.DisposeAsync();
            }
            catch (RpcException failure)
            {
                failures.Add(failure.Status.Detail);
                await (call?.DisposeAsync() ?? ValueTask.CompletedTask);
            }
        }

        var why =
            failures.Count > 0 ? string.Join("; ", failures)
            : state.All<Node>(Node.KindName).Any(node => node.UsesCri())
                ? "nodes with containerd do not build, and no other is ready, schedulable and free of taints"
            : "none is ready, schedulable and free of taints; name one with --node";
        throw new RpcException(new Status(StatusCode.FailedPrecondition, $"no node can build: {why}"));
    }

    async Task RelayAsync(
        NodeCall call,
        IAsyncStreamReader<BuildRequest> requests,
        Func<BuildReply, Task> respond,
        Caller user,
        ILookup<string, string> tags,
        BuildPlatforms platforms,
        CancellationToken token
    )
    {
        BuildReply? result = null;
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(token);
        try
        {
            await call.RelayAsync(SendAsync, ReceiveAsync, waiting.Token);
        }
        catch (Exception late) when (result is not null && late is RpcException or OperationCanceledException)
        {
            // The node is still cleaning up, or failed while it did. The result stands.
        }
        catch (RpcException lost) when (lost.StatusCode == StatusCode.Unavailable)
        {
            throw RpcErrors.Unavailable($"the build was interrupted: {lost.Status.Detail}; build again");
        }

        await respond(result ?? new BuildReply { Failure = "the node ended the build without a result" });

        // Only the context passes, so a user can't speak for the server.
        async Task SendAsync(CancellationToken over)
        {
            while (await requests.MoveNext(over))
            {
                if (requests.Current.PartCase is BuildRequest.PartOneofCase.Entries or BuildRequest.PartOneofCase.File)
                    await call.WriteAsync(requests.Current.ToByteString(), over);
            }
        }

        async Task ReceiveAsync(ByteString data)
        {
            var reply = BuildReply.Parser.ParseFrom(data);
            if (reply.HasBaseImage)
                await call.WriteAsync(
                    new BuildRequest { BaseAllowed = MayPull(store.Current, user, reply.BaseImage) }.ToByteString(),
                    token
                );
            else if (reply.HasManifest && result is null)
            {
                BuildUpload upload = new(registry, architectures, user, call, respond, token);
                result = new BuildReply
                {
                    Digest = $"{await upload.RunAsync(reply.Manifest.ToByteArray(), tags, platforms)}",
                };
            }
            else if (reply.HasFailure)
                result ??= reply;
            else if (reply.HasStep || reply.HasNote || reply.HasOutput || reply.Query is not null)
                await respond(reply);
            if (result is not null)
                waiting.CancelAfter(CleanUpWait);
        }
    }

    /// <summary>
    /// The node pulls with its own rights. Other registries than the cluster's and those on loopback are open to all.
    /// </summary>
    internal static bool MayPull(ClusterState state, Caller user, string image)
    {
        if (NodeSources.OfImage(image) is { } source && !NodeSources.MayUse(state, user, source, ""))
            return false;
        try
        {
            if (ImageName.Parse(image).ClusterRepository is not { } named)
                return true;
            RegistryIndex index = new(state);
            if (ImageOwnership.IsEnforced(state) && ImageOwnership.Parse(image, index) is var (owned, reference))
                return RegistryAccess.Pullable(state, user).Shows(owned, index.Resolve(owned, reference));
            // The node may also have a copy under the name as it is written.
            return ((string[])[named, index.RepositoryFor(named)]).All(repository =>
                Authorization.Allows(state, user, RegistryAccess.Pull(repository)) || !index.Blobs(repository).Any()
            );
        }
        catch (ImageException)
        {
            return true; // the node rejects the name, with its line
        }
    }
}
