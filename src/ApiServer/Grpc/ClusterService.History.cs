using Grpc.Core;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts;
using Orchestrator.Model.History;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store.Archive;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>History and Diff: who changed what and when, and what that came to.</summary>
public sealed partial class ClusterService
{
    public override Task<HistoryReply> History(HistoryRequest request, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        var wanted = Authorized(context, ScopeOf(request.Kind, request.Namespace, request.Name, derived: true));
        if (request.Limit < 0) throw RpcErrors.Invalid("the limit must not be negative");
        var present = request.StartOnly ? store.Current : await store.ReadAsync(context.CancellationToken);
        var filter = FilterOf(wanted.Kind, wanted.Namespace, wanted.Name) with { SkipsStatus = request.SpecOnly };
        var from = request.From is null ? 0 : store.RevisionAt(PointOf(request.From), filter.Namespace);
        var to = request.To is null ? present.Revision : store.RevisionAt(PointOf(request.To), filter.Namespace);
        var start = store.HistoryStart(filter.Namespace);
        var reply = new HistoryReply { OldestRevision = start.Revision, OldestUnixMilliseconds = start.Time?.ToUnixTimeMilliseconds() ?? 0 };
        var bytes = 0;
        foreach (var past in request.StartOnly ? [] : store.Changes(filter, from, to))
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            if (!wanted.MayTake(past.Key)) continue;
            var change = past.Read();
            if (!wanted.Takes(change) || (request.SpecOnly && !IsSpecChange(change))) continue;
            if (bytes >= MaxAnswerBytes || (request.Limit > 0 && reply.Entries.Count >= request.Limit))
            {
                reply.Truncated = true;
                break;
            }

            var entry = Entry(change, past);
            bytes += entry.CalculateSize();
            reply.Entries.Add(entry);
        }

        var newestFirst = reply.Entries.ToList();
        reply.Entries.Clear();
        reply.Entries.AddRange(newestFirst.AsEnumerable().Reverse());
        return reply;
    });

    public override Task<DiffReply> Diff(DiffRequest request, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        var wanted = Authorized(context, ScopeOf(request.Kind, request.Namespace, request.Name, request.Derived));
        if (request.From is null) throw RpcErrors.Invalid("the start time or revision is required");
        var present = await store.ReadAsync(context.CancellationToken);
        var filter = FilterOf(wanted.Kind, wanted.Namespace, wanted.Name);
        var from = Shown(request.From, filter, context, request.Derived);
        var to = request.To is null ? present : Shown(request.To, filter, context, request.Derived);
        var reply = new DiffReply { FromRevision = from.Revision, ToRevision = to.Revision };
        var unsigned = new Dictionary<ResourceKey, HistoryEntry>();
        foreach (var difference in Difference.Between(from, to, wanted.Takes))
            reply.Objects.Add(unsigned[difference.Key] = new HistoryEntry { Before = difference.Before?.ToUserMessage(), After = difference.After?.ToUserMessage() });

        foreach (var past in store.Changes(filter, long.Min(from.Revision, to.Revision), long.Max(from.Revision, to.Revision)).TakeWhile(_ => unsigned.Count > 0))
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            if (!unsigned.TryGetValue(past.Key, out var entry)) continue;
            // The latest change is often a controller's status update. It is named only if no other fits.
            var fits = from.Revision > to.Revision || Explains(past.Read(), entry, request.Derived);
            if (fits || entry.Revision == 0) Sign(entry, past);
            if (fits) unsigned.Remove(past.Key);
        }

        return reply;
    });

    static bool Explains(Change change, HistoryEntry difference, bool withStatus) =>
        difference.Before is null ? change.Before is null
        : withStatus || change is not { Before: { } before, After: { } after } || !Rollbacks.Rollback.SaysTheSame(before, after);

    // Nodes are not rolled back, but users cordon, label and taint them.
    static bool IsSpecChange(Change change) =>
        (change.After ?? change.Before) is { } resource
        && (resource is Model.Nodes.Node || Rollbacks.Rollback.IsUserWritten(resource))
        && (change is not { Before: { } before, After: { } after } || !Rollbacks.Rollback.SaysTheSame(before, after));

    static HistoryEntry Entry(Change change, PastChange revision) =>
        Sign(new HistoryEntry { Before = change.Before?.ToUserMessage(), After = change.After?.ToUserMessage() }, revision);

    static HistoryEntry Sign(HistoryEntry entry, PastChange revision)
    {
        (entry.Revision, entry.UnixMilliseconds, entry.Author) = (revision.Revision, revision.Time.ToUnixTimeMilliseconds(), revision.Author);
        return entry;
    }

    Scope ScopeOf(string kind, string @namespace, string name, bool derived)
    {
        if (name.Length > 0 && kind.Length == 0) throw RpcErrors.Invalid($"a kind is required with the name {name}");
        var known = kind.Length == 0 ? null : KindOf(kind);
        return new Scope(known, known?.Namespaced == false ? "" : @namespace, name, derived || known is not null);
    }

    /// <summary>Which objects a look back is about.</summary>
    sealed record Scope(ResourceDefinition? Kind, string Namespace, string Name, bool Derived)
    {
        public Visibility? Visible { get; init; }

        public bool Takes(Change change) => Takes(change.After ?? change.Before!); // one of the two is there

        /// <summary>What can be told without decoding the object.</summary>
        public bool MayTake(ResourceKey key) =>
            key.Kind != Record.KindName && !TransientKinds.Has(key)
            && (Kind is null || key.Kind == Kind.StorageName)
            && (Namespace.Length == 0 || key.Namespace == Namespace || (key.Kind == Model.Meta.Namespace.KindName && key.Name == Namespace))
            && (Name.Length == 0 || key.Name == Name)
            && Visible?.Shows(key) != false;

        public bool Takes(Resource resource) =>
            MayTake(resource.Key)
            && (Derived || Rollbacks.Rollback.IsUserWritten(resource))
            && Visible?.IsOfEarlierTenant(resource) != true;
    }
}
