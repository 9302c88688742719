using System.Collections.Immutable;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Dashboard.Hosting;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Dashboard.Views;

/// <param name="Namespace">Empty for all.</param>
/// <param name="Fields">A field selector.</param>
sealed record WatchScope(string Kind, string Namespace, string Fields = "")
{
    public static WatchScope Of(ResourceKey key) =>
        new(key.Kind, key.Namespace, Query.FieldIs("metadata.name", key.Name));
}

/// <summary>What an informer knows at one moment.</summary>
/// <param name="Objects">By <see cref="IdOf"/>. While the cluster is unavailable, the last ones seen.</param>
sealed record WatchedObjects(ImmutableDictionary<string, Resource> Objects, CallError? Error)
{
    public TaskCompletionSource Outdated { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static string IdOf(string @namespace, string name) => $"{@namespace}/{name}";
}

/// <summary>Keeps a copy of the objects of one scope: it lists, then watches, and starts over after a failure.</summary>
sealed class Informer(ClusterConnection cluster, WatchScope scope)
{
    /// <summary>Objects a page. One page is decoded while the server encodes the next.</summary>
    const int PageSize = 500;

    static readonly TimeSpan RetryWhenUnavailable = TimeSpan.FromSeconds(2);

    /// <summary>Longer, because each denied request is a line in the audit log.</summary>
    static readonly TimeSpan RetryWhenRejected = TimeSpan.FromSeconds(20);

    static readonly ImmutableDictionary<string, Resource> None = ImmutableDictionary<string, Resource>.Empty;

    readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile WatchedObjects _current = new(None, null);

    /// <summary>Empty before the first list has arrived.</summary>
    public WatchedObjects Current => _current;

    /// <summary>Waits for the first list or the first failure.</summary>
    public async Task<WatchedObjects> ReadAsync(CancellationToken token)
    {
        await _loaded.Task.WaitAsync(token);
        return _current;
    }

    public async Task RunAsync(CancellationToken token)
    {
        while (!token.IsCancellationRequested)
        {
            var pause = RetryWhenUnavailable;
            try
            {
                await WatchAsync(await ListAsync(token), token);
            }
            catch (Exception) when (token.IsCancellationRequested)
            {
                Publish(_current.Objects, new CallError(CallError.Unavailable, "the watch was stopped"));
            }
            catch (RpcException lagged) when (lagged.StatusCode == StatusCode.OutOfRange)
            {
                // The next list catches up.
            }
            catch (Exception failure)
            {
                var error = CallError.Of(failure);
                var isTransient = error.Code == CallError.Unavailable;
                Publish(isTransient ? _current.Objects : None, error);
                pause = isTransient ? RetryWhenUnavailable : RetryWhenRejected;
            }

            await Task.Delay(pause, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task<long> ListAsync(CancellationToken token)
    {
        var objects = None.ToBuilder();
        for (var next = PageAsync(""); ; )
        {
            var page = await next;
            if (page.Continue.Length > 0)
                next = PageAsync(page.Continue);
            foreach (var message in page.Resources)
                objects[WatchedObjects.IdOf(message.Namespace, message.Name)] = message.ToResource();
            if (page.Continue.Length > 0)
                continue;
            Publish(objects.ToImmutable(), null);
            return page.Revision;
        }

        Task<ListReply> PageAsync(string after)
        {
            var request = new ListRequest
            {
                Kind = scope.Kind,
                Namespace = scope.Namespace,
                FieldSelector = scope.Fields,
                Limit = PageSize,
                Continue = after,
                Consistency = Consistency.Serializable, // works without a leader, and the watch catches up
            };
            return cluster.AskAsync(client => client.ListAsync(request, cancellationToken: token).ResponseAsync);
        }
    }

    async Task WatchAsync(long revision, CancellationToken token)
    {
        var request = new WatchRequest
        {
            Kind = scope.Kind,
            Namespace = scope.Namespace,
            FieldSelector = scope.Fields,
            AfterRevision = revision,
        };
        await foreach (var change in cluster.WatchAsync(request, token))
        {
            if (change.Resource is not { } message)
                continue;
            var id = WatchedObjects.IdOf(message.Namespace, message.Name);
            var objects = _current.Objects;
            var isDeleted = change.Type == WatchReply.Types.Type.Deleted;
            Publish(isDeleted ? objects.Remove(id) : objects.SetItem(id, message.ToResource()), null);
        }
    }

    void Publish(ImmutableDictionary<string, Resource> objects, CallError? error)
    {
        var before = _current;
        _current = new WatchedObjects(objects, error);
        before.Outdated.SetResult();
        _loaded.TrySetResult();
    }
}
