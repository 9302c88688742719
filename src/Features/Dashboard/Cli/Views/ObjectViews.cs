using System.Text.Json.Nodes;
using Orchestrator.Cli.Dashboard.Hosting;
using Orchestrator.Manifests.Text;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Dashboard.Views;

/// <summary>Live lists and live objects of any kind.</summary>
static class ObjectViews
{
    /// <summary>Sends all rows, and then those that have changed or gone.</summary>
    public static async Task FollowListAsync(Informers informers, BrowserCall call)
    {
        var kind = call.Kind;
        var rows = new Rows(kind);
        var scope = new WatchScope(
            kind.StorageName,
            kind.Namespaced ? call.Text("namespace") : "",
            call.Text("fields")
        );
        var clock = TimeProvider.System;
        Dictionary<string, (Resource Source, JsonObject Row)> sent = [];
        var (isFirst, resynced, lastError) = (true, clock.GetUtcNow(), default(CallError));
        await foreach (var (objects, error) in informers.FollowAsync(scope, call.Token))
        {
            var now = clock.GetUtcNow();
            var isResync = now - resynced >= Informers.Resync;
            resynced = isResync ? now : resynced;
            List<JsonNode?> put = [];
            foreach (var (id, resource) in objects)
            {
                var (source, before) = sent.GetValueOrDefault(id);
                if (ReferenceEquals(source, resource) && !isResync)
                    continue;
                var row = rows.Of(resource, now);
                sent[id] = (resource, row);
                if (!JsonNode.DeepEquals(before, row))
                    put.Add(row);
            }

            var gone = sent.Keys.Where(id => !objects.ContainsKey(id)).ToList();
            gone.ForEach(id => sent.Remove(id));
            if (!isFirst && put.Count == 0 && gone.Count == 0 && error == lastError)
                continue;
            await call.SendAsync(
                new JsonObject
                {
                    ["columns"] = isFirst ? rows.Columns.ToJson() : null,
                    ["put"] = put.ToJson(),
                    ["gone"] = gone.ToJson(),
                    ["error"] = error?.ToJson(),
                }
            );
            (isFirst, lastError) = (false, error);
        }
    }

    public static async Task FollowObjectAsync(Informers informers, BrowserCall call)
    {
        var (key, rows) = (call.Key, new Rows(call.Kind));
        var scope = WatchScope.Of(key);
        await foreach (var (objects, error) in informers.FollowAsync(scope, call.Token))
        {
            var update = new JsonObject { ["error"] = error?.ToJson() };
            if (objects.GetValueOrDefault(WatchedObjects.IdOf(key.Namespace, key.Name)) is { } resource)
            {
                var json = ShownObjects.Whole(resource);
                update["found"] = new JsonObject
                {
                    ["yaml"] = YamlWriter.Write(json),
                    ["object"] = json,
                    ["columns"] = rows.Columns.ToJson(),
                    ["row"] = rows.Of(resource, TimeProvider.System.GetUtcNow()),
                };
            }

            await call.SendIfChangedAsync(update);
        }
    }
}
