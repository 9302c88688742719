using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Api;

/// <summary>Watch: every change of what was asked for, in order, once; a bookmark for each thousandth revision that has none.</summary>
sealed partial class ClusterService
{
    /// <summary>Open watches on one server, a few KiB each; more clients than that are better spread over the servers.</summary>
    const int MaxWatches = 10_000;

    static int _watches;

    public override async Task Watch(WatchRequest request, IServerStreamWriter<WatchReply> responseStream, ServerCallContext context)
    {
        var wanted = Filter.Of(request.Kind, request.Namespace, request.Selector);
        var token = context.CancellationToken;
        try
        {
            if (Interlocked.Increment(ref _watches) > MaxWatches)
                throw new RpcException(new Status(StatusCode.ResourceExhausted, $"this server has {MaxWatches} watches open already; watch through another one"));
            var after = request.AfterRevision;
            if (after == 0)
            {
                var state = await store.ReadAsync(token);
                after = state.Revision;
                foreach (var resource in wanted.From(state))
                    await responseStream.WriteAsync(Message(WatchReply.Types.Type.Added, 0, resource), token); // nothing is whole before the bookmark
                await responseStream.WriteAsync(new WatchReply { Type = WatchReply.Types.Type.Bookmark, Revision = after }, token);
            }
            else
            {
                var now = (await store.ReadAsync(token)).Revision;
                if (after > now) throw new FutureRevisionException(after, now); // of before a restored backup
                await context.WriteResponseHeadersAsync([]); // the watch stands, although nothing may change for long
            }

            await FollowAsync(wanted, after, responseStream, token);
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            // The watcher has gone.
        }
        catch (Exception failure) when (RpcErrors.Translation(failure) is { } translated)
        {
            throw translated;
        }
        finally
        {
            Interlocked.Decrement(ref _watches);
        }
    }

    async Task FollowAsync(Filter wanted, long after, IServerStreamWriter<WatchReply> responses, CancellationToken token)
    {
        await foreach (var revision in store.WatchAsync(after, wanted.Kind.Name, token))
        {
            var messages = revision.Changes.Select(change => Seen(wanted, change)).OfType<WatchReply>().ToList();
            foreach (var message in messages)
            {
                if (message != messages[^1]) message.Revision--; // a watch that breaks off before the last one begins with this revision again
                await responses.WriteAsync(message, token);
            }

            if (messages.Count == 0 && revision.Revision % ClusterStore.BookmarkEvery == 0)
                await responses.WriteAsync(new WatchReply { Type = WatchReply.Types.Type.Bookmark, Revision = revision.Revision }, token);
        }
    }

    /// <summary>A change as it looks through the filter: an object whose labels stop matching is gone for this watcher.</summary>
    static WatchReply? Seen(Filter wanted, Change change)
    {
        var before = change.Before is { } old && wanted.Takes(old);
        var after = change.After is { } now && wanted.Takes(now);
        return (before, after) switch
        {
            (false, true) => Message(WatchReply.Types.Type.Added, change.Revision, change.After!), // it was matched
            (true, true) => Message(WatchReply.Types.Type.Modified, change.Revision, change.After!), // it was matched
            (true, false) => Message(WatchReply.Types.Type.Deleted, change.Revision, change.Before!), // it was matched
            (false, false) => null,
        };
    }

    static WatchReply Message(WatchReply.Types.Type type, long revision, Resource resource) =>
        new() { Type = type, Revision = revision, Resource = resource.ToMessage() };
}
