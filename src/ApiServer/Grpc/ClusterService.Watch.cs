using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Watch: every change of what was asked for, in order, once; a bookmark for each thousandth revision that has none.</summary>
public sealed partial class ClusterService
{
    public override async Task Watch(WatchRequest request, IServerStreamWriter<WatchReply> responseStream, ServerCallContext context)
    {
        var token = context.CancellationToken;
        try
        {
            var wanted = AuthorizedFilter(context, "watch", request.Kind, request.Namespace, request.Selector, request.FieldSelector);
            using var slot = pipeline.Watches.Take(context.User().Name);
            context.User().Audit?.Write(200, isComplete: false);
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
                wanted.Past = VisibleTo(context);
                await context.WriteResponseHeadersAsync([]); // the watch stands, although nothing may change for long
            }

            await FollowAsync(context.User().Held, wanted, after, responseStream, token);
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            // The watcher has gone.
        }
        catch (Exception failure) when (RpcErrors.Translation(failure) is { } translated)
        {
            throw translated;
        }
    }

    async Task FollowAsync(HeldAccess? held, ObjectFilter wanted, long after, IServerStreamWriter<WatchReply> responses, CancellationToken token)
    {
        await foreach (var revision in store.WatchAsync(after, wanted.StorageName, token))
        {
            held?.Require(store.Current);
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

    static WatchReply? Seen(ObjectFilter wanted, Change change) => wanted.Sees(change) is var (type, resource)
        ? Message(type switch { WatchEventType.Added => WatchReply.Types.Type.Added, WatchEventType.Modified => WatchReply.Types.Type.Modified, WatchEventType.Deleted => WatchReply.Types.Type.Deleted }, change.Revision, resource)
        : null;

    static WatchReply Message(WatchReply.Types.Type type, long revision, Resource resource) =>
        new() { Type = type, Revision = revision, Resource = resource.ToUserMessage() };
}
