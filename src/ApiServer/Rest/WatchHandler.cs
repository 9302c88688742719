using System.IO.Pipelines;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Conversion;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Rest;

/// <summary>Watch. It reads the store's buffer at the client's pace, so a client that stops reading holds nothing.</summary>
sealed class WatchHandler(
    ClusterStore store,
    TimeProvider clock,
    VersionConverter converter,
    ServedResources resources,
    NodeLeases leases
) : IRestHandler
{
    /// <summary>For a client that names no timeout, and the most that one may ask for.</summary>
    static readonly TimeSpan UsualTimeout = TimeSpan.FromHours(1),
        MaxTimeout = TimeSpan.FromDays(1);

    static readonly TimeSpan BookmarkInterval = TimeSpan.FromMinutes(1);

    public bool IsLongRunning => true;

    public bool Handles(RestRequest request) => request.Verb == "watch";

    public async Task HandleAsync(RestRequest request)
    {
        var view = new ObjectView(request, clock, converter);
        var watch = await PrepareAsync(request, view, view.IsProtobuf);
        request.Http.Response.ContentType = view.IsProtobuf
            ? $"{ProtobufEnvelope.MediaType};stream=watch"
            : "application/json";
        await watch(request.Http.Response.BodyWriter, request.Token);
    }

    /// <summary>Checks the request. The result writes one line of JSON for each event, until the watch ends.</summary>
    public Task<Func<PipeWriter, CancellationToken, Task>> PrepareLinesAsync(RestRequest request) =>
        PrepareAsync(request, new ObjectView(request, clock, converter), asProtobuf: false);

    async Task<Func<PipeWriter, CancellationToken, Task>> PrepareAsync(
        RestRequest request,
        ObjectView view,
        bool asProtobuf
    )
    {
        var filter = request.Filter();
        var sendsInitial = SendsInitialEvents(request);
        var timeout = request.Number("timeoutSeconds") is > 0 and var seconds
            ? TimeSpan.FromSeconds(Math.Min(seconds, MaxTimeout.TotalSeconds))
            : UsualTimeout;
        await leases.RenewAsync(request);
        var state = await request.ReadAsync(store);
        var position =
            !sendsInitial && request.Version() is { } given && given != default
                ? given
                : ResourceVersion.EndOf(state.Revision);
        if (position != ResourceVersion.EndOf(state.Revision))
            filter.Past = new(state, request.Registry, request.Caller);

        if (sendsInitial)
        {
            await view.PrepareAsync(filter.Examined(state));
            await view.PrepareAsync(filter.From(state));
        }

        return WriteAsync;

        async Task WriteAsync(PipeWriter body, CancellationToken token)
        {
            await using var definition = new DefinitionWatch(store, resources, request.Kind);
            using var late = new CancellationTokenSource(timeout, clock);
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(token, late.Token);
            var stream = new EventStream(request, view, asProtobuf, body, ended.Token);
            try
            {
                foreach (var resource in sendsInitial ? filter.From(state) : [])
                    await stream.WriteAsync(WatchEventType.Added, resource, ResourceVersion.Of(resource));
                if (request.Flag("sendInitialEvents"))
                    stream.Bookmark(position, endsInitialEvents: true);
                await stream.FlushAsync();
                var following = FollowAsync(
                    request.Caller.Held,
                    filter,
                    stream,
                    position,
                    definition.Changed,
                    ended.Token
                );
                await leases.RenewDuringAsync(request, following, ended.Token);
            }
            catch (CompactedException compacted)
            {
                stream.Error(
                    ApiException.Expired(
                        $"too old resource version: {position} ({ResourceVersion.EndOf(compacted.Oldest)})"
                    )
                );
            }
            catch (ApiException failure)
            {
                stream.Error(failure);
            }
            catch (OperationCanceledException) when (ended.IsCancellationRequested)
            {
                // The stream ends cleanly, and the client resumes from its last event.
            }
        }
    }

    static bool SendsInitialEvents(RestRequest request)
    {
        var (isGiven, match) = (request.Query("sendInitialEvents").Length > 0, request.Query("resourceVersionMatch"));
        if (match != (isGiven ? ListOptions.NotOlderThan : ""))
            throw ListOptions.Invalid(
                "resourceVersionMatch",
                "Forbidden: a watch takes sendInitialEvents together with resourceVersionMatch=NotOlderThan, or neither"
            );
        return isGiven ? request.Flag("sendInitialEvents") : (request.Version() ?? default) == default;
    }

    async Task FollowAsync(
        HeldAccess? held,
        ObjectFilter filter,
        EventStream stream,
        ResourceVersion start,
        CancellationToken redefined,
        CancellationToken token
    )
    {
        // From within a revision, that revision is read again.
        var after = Math.Max(0, start.IsEnd ? start.Revision : start.Revision - 1);
        var position = start;
        while (!redefined.IsCancellationRequested)
        {
            using var due = new CancellationTokenSource(BookmarkInterval, clock);
            using var round = CancellationTokenSource.CreateLinkedTokenSource(token, due.Token, redefined);
            try
            {
                await foreach (var revision in store.WatchAsync(after, filter.StorageName, round.Token))
                {
                    held?.Require(store.Current);
                    await SendAsync(filter, stream, start, revision);
                    (after, position) = (revision.Revision, ResourceVersion.EndOf(revision.Revision));
                }
            }
            catch (OperationCanceledException) when (!token.IsCancellationRequested)
            {
                stream.Bookmark(position);
                await stream.FlushAsync();
            }
        }

        // What came before the end is still sent, such as the deletions of a deleted CRD's objects.
        var last = store.Current.Revision;
        held?.Require(store.Current);
        await using var rest = store.WatchAsync(after, token).GetAsyncEnumerator(token);
        for (; after < last && await rest.MoveNextAsync(); after = rest.Current.Revision)
            await SendAsync(filter, stream, start, rest.Current);
    }

    static async Task SendAsync(
        ObjectFilter filter,
        EventStream stream,
        ResourceVersion start,
        RevisionChanges revision
    )
    {
        await stream.PrepareAsync(filter, revision);
        for (var index = 0; index < revision.Changes.Length; index++)
        {
            if (!start.Covers(revision.Revision, index) && filter.Sees(revision.Changes[index]) is var (type, resource))
                await stream.WriteAsync(type, resource, ResourceVersion.OfChange(revision.Revision, index));
        }

        if (revision.Revision % ClusterStore.BookmarkEvery == 0)
            stream.Bookmark(ResourceVersion.EndOf(revision.Revision));
        if (stream.HasPending)
            await stream.FlushAsync();
    }
}
