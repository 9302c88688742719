using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Conversion;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Rest;

/// <summary>Get and list. All pages of a list are of one revision.</summary>
sealed class ReadHandler(ClusterStore store, TimeProvider clock, VersionConverter converter, NodeLeases leases)
    : IRestHandler
{
    public bool Handles(RestRequest request) =>
        request
            is {
                Verb: "get" or "list",
                Subresource: "" or "status" or "approval" or "scale" or "ephemeralcontainers" or "resize"
            };

    public async Task HandleAsync(RestRequest request)
    {
        await leases.RenewAsync(request);
        await (request.Verb == "get" ? GetAsync(request) : ListAsync(request));
    }

    async Task GetAsync(RestRequest request)
    {
        var view = new ObjectView(request, clock, converter);
        var found = (await request.ReadAsync(store)).Find(request.Key)
            ?? throw ApiException.NotFound(request.Kind, request.Name);
        await view.WriteAsync(found);
    }

    async Task ListAsync(RestRequest request)
    {
        var (view, filter) = (new ObjectView(request, clock, converter), request.Filter());
        var limit = request.Number("limit") is > 0 and < int.MaxValue and var asked ? (int)asked : 0;
        var start = request.Query("continue") is { Length: > 0 } text ? ContinueToken.Parse(text) : null;
        ClusterState state;
        try
        {
            state = await StateAsync(request, limit, start);
        }
        catch (CompactedException) when (start is not null)
        {
            var expired = ApiException
                .Expired(
                    "The provided continue parameter is too old to display a consistent list result. Start again, or go on with the token in this response"
                )
                .ToStatus();
            expired["metadata"] = new JsonObject
            {
                ["continue"] = (start with { Revision = 0, Remaining = -1 }).ToString(),
            };
            await request.Http.Response.WriteObjectAsync(expired, 410);
            return;
        }

        if (store.Current is var present && state.Revision < present.Revision)
            filter.Past = new(present, request.Registry, request.Caller);
        await view.PrepareAsync(filter.Examined(state));
        var items = filter.From(
            state,
            start is null ? null : new ResourceKey(filter.StorageName, start.Namespace, start.Name)
        );
        var metadata = new JsonObject { ["resourceVersion"] = ResourceVersion.EndOf(state.Revision).ToString() };
        var page = limit > 0 ? items.Take(limit + 1).ToList() : null;
        if (page?.Count > limit)
        {
            var remaining = filter.HasSelector
                ? -1
                : (start is { Remaining: >= 0 } ? start.Remaining : items.Count()) - limit;
            metadata["continue"] = new ContinueToken(
                state.Revision,
                remaining,
                page[^2].Namespace,
                page[^2].Name
            ).ToString();
            if (remaining > 0)
                metadata["remainingItemCount"] = remaining;
        }

        await view.WriteListAsync(metadata, page?.Take(limit) ?? items);
    }

    async Task<ClusterState> StateAsync(RestRequest request, int limit, ContinueToken? start)
    {
        var (version, match) = (request.Version(), request.Query("resourceVersionMatch"));
        var isAny = version == default(ResourceVersion);
        if (match is not ("" or "Exact" or ListOptions.NotOlderThan))
            throw ListOptions.Invalid("resourceVersionMatch", $"Unsupported value: \"{match}\"");
        if (match.Length > 0 && (version is null || start is not null || (isAny && match == "Exact")))
            throw ListOptions.Invalid(
                "resourceVersionMatch",
                "Forbidden: it needs a resourceVersion, and can't be combined with continue"
            );
        if (request.Query("sendInitialEvents").Length > 0)
            throw ListOptions.Invalid("sendInitialEvents", "Forbidden: sendInitialEvents is forbidden for list");
        if (start is not null && version is not null && !isAny)
            throw ApiException.BadRequest("specifying resource version is not allowed when using continue");

        if (start is not null)
        {
            var known =
                start.Revision > 0 && store.Current.Revision >= start.Revision
                    ? store.Current
                    : await store.ReadAsync(request.Token);
            return start.Revision == 0 || start.Revision == known.Revision ? known : store.ExactStateAt(start.Revision);
        }

        var state = await request.ReadAsync(store);
        var isExact = match == "Exact" || (match.Length == 0 && limit > 0 && !isAny);
        return isExact && version is { } exact && exact.Revision != state.Revision
            ? store.ExactStateAt(exact.Revision)
            : state;
    }
}
