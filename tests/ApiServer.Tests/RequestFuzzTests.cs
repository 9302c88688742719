using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Model;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests;

/// <summary>Damaged objects through the whole pipeline, where the parsers' own fuzz tests end.</summary>
public sealed class RequestFuzzTests
{
    const string Table = "application/json;as=Table;g=meta.k8s.io;v=v1";

    static readonly string[] Oddities =
    [
        "null",
        "0",
        "-1",
        "2147483647",
        "1e400",
        "true",
        "\"\"",
        "\"a\"",
        "\"50%\"",
        "\"9e99\"",
        "\"\\u0000é\\n\"",
        "\"0001-01-01T00:00:00Z\"",
        "[]",
        "[null]",
        "[{}]",
        "{}",
        """{"a":null}""",
        """{"$omitted":1}""",
    ];

    readonly Random _random = new(Cases.Seed);

    [Fact]
    public async Task No_write_gets_a_500_and_whatever_is_stored_can_be_read_and_replayed()
    {
        await using var server = await TestApiServer.StartAsync();
        var stored = server
            .Pipeline.Registry.All.Where(kind => kind.IsBuiltIn && kind.Verbs.Contains("update"))
            .ToList();
        var withRecord = stored.FindAll(kind => Kinds.Find(kind.ApiVersion, kind.Kind) is not null);
        for (var round = 0; round < Cases.Or(200, 5000); round++)
        {
            var kind = Pick(round % 4 == 0 ? stored : withRecord);
            var collection =
                $"{(kind.Group.Length == 0 ? "/api" : "/apis")}/{kind.ApiVersion}{(kind.Namespaced ? "/namespaces/default" : "")}/{kind.Plural}";
            var minimal = MinimalObjects.Of(kind, $"fuzzed-{round}");
            var path = $"{collection}/{minimal.At("metadata.name")}";
            await SendAsync("POST", collection, Damaged(minimal, kind));
            await SendAsync("POST", collection, minimal);
            var target = $"{path}{Pick(["", "", "/status", "/scale"])}?fieldManager=fuzz";
            await SendAsync("PUT", target, Damaged(minimal, kind));
            await SendAsync(
                "PATCH",
                target,
                Damaged(minimal, kind),
                Pick([ApiClient.MergePatch, ApiClient.StrategicPatch, ApiClient.ApplyPatch])
            );

            Assert.True(
                (await server.Api.SendAsync("GET", $"{collection}?includeObject=Object", accept: Table)).Code == 200,
                $"ORCH_SEED={Cases.Seed}: {collection}"
            );
            foreach (var resource in server.Store.Current.All<Model.Meta.Resource>(kind.StorageName))
                Assert.Equal(
                    ModelJson.Encode(resource),
                    ModelJson.Encode(ModelJson.DecodeResource(ModelJson.Encode(resource)))
                );
            await SendAsync(
                "DELETE",
                path,
                Damaged(new JsonObject { ["gracePeriodSeconds"] = 1, ["preconditions"] = new JsonObject() }, null)
            );
            await SendAsync("DELETE", path, []);
        }

        async Task SendAsync(string method, string path, JsonObject body, string type = ApiClient.Json)
        {
            var response = await server.Api.SendAsync(method, path, body.ToJsonString(), type);
            Assert.True(
                response.Code < 500,
                $"ORCH_SEED={Cases.Seed}: {method} {path} {body.ToJsonString()}: {response.Text}"
            );
        }
    }

    /// <summary>With one generated field added, or one value replaced by an odd one, or both.</summary>
    JsonObject Damaged(JsonObject whole, ResourceDefinition? kind)
    {
        var damaged = whole.DeepClone().AsObject();
        if (kind is not null && _random.Next(4) > 0)
            Graft(damaged, new ObjectGenerator(_random, density: 0.4).Generate(kind));
        if (_random.Next(2) == 0)
            Pick([.. Below(damaged).Skip(1)]).ReplaceWith(JsonNode.Parse(Pick(Oddities)));
        return damaged;
    }

    void Graft(JsonNode into, JsonNode from)
    {
        if (
            (into, from) is (JsonArray { Count: > 0 } items, JsonArray { Count: > 0 } others)
            && (items[0], others[0]) is ({ } item, { } other)
        )
            Graft(item, other);
        if (
            (into, from) is not (JsonObject target, JsonObject source)
            || source.Where(field => field.Key is not ("kind" or "apiVersion")).ToList() is not [_, ..] fields
        )
            return;
        var (name, value) = Pick(fields);
        if (target[name] is { } had and not JsonValue && value is not null)
            Graft(had, value);
        else
            target[name] = value?.DeepClone();
    }

    static IEnumerable<JsonNode> Below(JsonNode node) =>
        (node as JsonArray ?? (node as JsonObject)?.Select(field => field.Value) ?? [])
            .OfType<JsonNode>()
            .SelectMany(Below)
            .Prepend(node);

    T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];
}
