using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.ServerSideApply;

namespace Orchestrator.ApiMachinery.Tests.ServerSideApply;

enum Verb
{
    Create,
    Update,
    JsonPatch,
    MergePatch,
    StrategicPatch,
    Apply,
}

sealed record Write(Verb Verb, JsonNode? Body, string Manager = "test", string Subresource = "", bool Force = false)
{
    public override string ToString() => $"{Verb} /{Subresource} by {Manager}, force={Force}: {Body?.ToJsonString()}";
}

/// <summary>An object in the real API server. Each write to it is also computed here, and the results must agree.</summary>
sealed class ComparedObject(HttpClient http, ResourceDefinition resource)
{
    public string Name { get; } = $"o{Guid.NewGuid():N}";

    public ResourceDefinition Resource => resource;

    /// <summary>As the server last returned it; null before it is created.</summary>
    public JsonObject? Live { get; private set; }

    string Collection =>
        $"/{(resource.Group is "" ? "api" : "apis")}/{resource.ApiVersion}"
        + $"{(resource.Namespaced ? "/namespaces/default" : "")}/{resource.Plural}";

    public static ResourceDefinition Kind(string kind) =>
        BuiltInResources.Registry.All.First(each => each.Kind == kind);

    /// <summary>Parses JSON that is written with single quotes.</summary>
    public static JsonNode? Json(string text) => JsonNode.Parse(text.Replace('\'', '"'));

    public static async Task<(int Code, JsonObject Body)> SendAsync(
        HttpClient http,
        HttpMethod method,
        string url,
        JsonNode? body = null,
        string type = "json"
    )
    {
        using var request = new HttpRequestMessage(method, url);
        if (method != HttpMethod.Get && method != HttpMethod.Delete)
            request.Content = new StringContent(
                body?.ToJsonString() ?? "null",
                new MediaTypeHeaderValue($"application/{type}")
            );
        using var response = await http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return ((int)response.StatusCode, text.StartsWith('{') ? JsonNode.Parse(text)!.AsObject() : []);
    }

    /// <summary>Adds apiVersion, kind and name, unless the fields have them.</summary>
    public JsonObject Named(JsonNode? fields)
    {
        var named = fields!.DeepClone().AsObject();
        named["apiVersion"] ??= resource.ApiVersion;
        named["kind"] ??= resource.Kind;
        (named["metadata"] ??= new JsonObject())["name"] = Name;
        return named;
    }

    public Task<int> WriteAsync(
        Verb verb,
        string body,
        string manager = "test",
        string subresource = "",
        bool force = false
    ) =>
        WriteAsync(
            new(
                verb,
                verb is Verb.Create or Verb.Update or Verb.Apply ? Named(Json(body)) : Json(body),
                manager,
                subresource,
                force
            )
        );

    /// <returns>The server's status code.</returns>
    public async Task<int> WriteAsync(Write write)
    {
        var inputs = $"{write}\non {Live?.ToJsonString()}";
        var error = Record.Exception(() => Compute(write, default));
        // The server's validation, admission and allocation are not under test, so our result passes through them too.
        var expected = error is null
            ? await SendAsync(
                new(Live is null ? Verb.Create : Verb.Update, Compute(write, default), "dry", write.Subresource),
                "&dryRun=All"
            )
            : default;
        var (code, response) = await SendAsync(write);
        var context = $"{inputs}\nserver: {code} {response.ToJsonString()}";
        if (error is not null)
            AssertSameError(error, code, response, context);
        else
        {
            Assert.True(expected.Code == code, $"ours: {expected.Code} {expected.Body.ToJsonString()}\n{context}");
            if (code < 300)
            {
                AssertEqual(Content(response), Content(expected.Body), context);
                var tracked = AsStored(Compute(write, TimeOf(write, response)), expected.Body);
                AssertEqual(response["metadata"]!["managedFields"], tracked["metadata"]!["managedFields"], context);
            }
        }

        Assert.Equal(inputs, $"{write}\non {Live?.ToJsonString()}");
        if (code < 300)
            Live = response;
        return code;
    }

    public async Task<int> ScaleAsync(int replicas, string manager, bool apply = false, bool force = false)
    {
        var scale = Named(Json($"{{'apiVersion':'autoscaling/v1','kind':'Scale','spec':{{'replicas':{replicas}}}}}"));
        var write = new Write(apply ? Verb.Apply : Verb.MergePatch, scale, manager, "scale", force);
        var (live, updated) = (Live!, Live!.DeepClone().AsObject());
        updated["spec"]!["replicas"] = replicas;
        var owner = new FieldOwner(manager, "autoscaling/v1", "scale", DateTimeOffset.UnixEpoch);
        var error = Record.Exception(() => updated = FieldTracking.Scale(live, updated, owner, apply, force));
        var (code, response) = await SendAsync(write);
        var context = $"{write}\non {live.ToJsonString()}\nserver: {code} {response.ToJsonString()}";
        if (error is not null)
            AssertSameError(error, code, response, context);
        else
        {
            Assert.True(code == 200, context);
            Live = (await SendAsync(http, HttpMethod.Get, $"{Collection}/{Name}")).Body;
            AssertEqual(Live["metadata"]!["managedFields"], updated["metadata"]!["managedFields"], context);
        }
        return code;
    }

    JsonObject Compute(Write write, DateTimeOffset time)
    {
        var owner = new FieldOwner(write.Manager, resource.ApiVersion, write.Subresource, time);
        var raw = write.Verb switch
        {
            Verb.Create or Verb.Update => write.Body!.AsObject(),
            Verb.JsonPatch => JsonPatch.Apply(Live!, write.Body),
            Verb.MergePatch => MergePatch.Apply(Live!, write.Body),
            Verb.StrategicPatch => StrategicMergePatch.Apply(Live!, write.Body, resource.Schema),
            Verb.Apply => FieldTracking.Apply(Live, write.Body!.AsObject(), resource, owner, write.Force),
        };
        var result = ObjectDecoder.Decode(raw, resource.Schema);
        if (ManagedFields.ListIn(raw) is [])
            result["metadata"]!["managedFields"] = new JsonArray(); // asks for a reset, but decoding drops it
        UpstreamDefaults.Apply(result, resource.Schema);
        return write.Verb == Verb.Apply ? result : FieldTracking.Update(Live, result, resource, owner);
    }

    /// <summary>A no-op is detected after the server has reset what the write may not change, such as the status.</summary>
    JsonObject AsStored(JsonObject computed, JsonObject dryRun)
    {
        var result = dryRun.DeepClone().AsObject();
        result["metadata"]!["managedFields"] = computed["metadata"]!["managedFields"]?.DeepClone();
        // The server, unlike us, does store a new time if that changes the order of the entries.
        return Live is null || Order(Live) != Order(result)
            ? result
            : FieldTracking.WithoutTimeOnlyChanges(Live, result);

        static string Order(JsonObject tracked) =>
            string.Join('\n', ManagedFields.Read(tracked).Select(entry => entry.Id));
    }

    Task<(int Code, JsonObject Body)> SendAsync(Write write, string query = "")
    {
        var path = write.Verb == Verb.Create ? Collection : $"{Collection}/{Name}/{write.Subresource}".TrimEnd('/');
        var (method, type) = write.Verb switch
        {
            Verb.Create => (HttpMethod.Post, "json"),
            Verb.Update => (HttpMethod.Put, "json"),
            Verb.JsonPatch => (HttpMethod.Patch, "json-patch+json"),
            Verb.MergePatch => (HttpMethod.Patch, "merge-patch+json"),
            Verb.StrategicPatch => (HttpMethod.Patch, "strategic-merge-patch+json"),
            Verb.Apply => (HttpMethod.Patch, "apply-patch+yaml"),
        };
        return SendAsync(
            http,
            method,
            $"{path}?fieldManager={write.Manager}{(write.Force ? "&force=true" : "")}{query}",
            write.Body,
            type
        );
    }

    /// <summary>The server's clock during a write: the writer's time if that is recent.</summary>
    static DateTimeOffset TimeOf(Write write, JsonObject response) =>
        (response["metadata"]!["managedFields"]?.AsArray() ?? [])
            .Where(entry => (string?)entry!["manager"] == write.Manager && entry["time"] is not null)
            .Select(entry => DateTimeOffset.Parse((string)entry!["time"]!, CultureInfo.InvariantCulture))
            .Where(time => time > DateTimeOffset.UtcNow.AddHours(-1))
            .DefaultIfEmpty(DateTimeOffset.UtcNow)
            .Max();

    /// <summary>Without what differs between a dry run and a write.</summary>
    JsonObject Content(JsonObject response)
    {
        var content = MergePatch.Apply(
            response,
            Json("{'metadata':{'managedFields':null,'resourceVersion':null,'uid':null,'creationTimestamp':null}}")
        );
        return Live is null && resource.Kind == "Service"
            ? MergePatch.Apply(content, Json("{'spec':{'clusterIP':null,'clusterIPs':null}}"))
            : content;
    }

    static void AssertSameError(Exception thrown, int code, JsonObject status, string context)
    {
        context = $"ours: {thrown}\n{context}";
        if (thrown is not ApiException error)
            throw new InvalidOperationException(context, thrown);
        // The server reports many malformed patches as 500, and a patched object that does not decode as 422.
        var isUndecodable = code == 422 && (string?)status["details"]?["causes"]?[0]?["field"] == "patch";
        if (code == 500 || isUndecodable)
            Assert.True(error.Code is 400 or 422, context);
        else
            Assert.True((code, (string?)status["reason"]) == (error.Code, error.Reason), context);
        if (code != 409)
            return;
        AssertEqual(status["message"], error.Message, context);
        AssertEqual(Causes(status), Causes(error.ToStatus()), context);

        // The server lists the managers in random order.
        static JsonArray Causes(JsonObject status) =>
            [
                .. status["details"]!["causes"]!
                    .AsArray()
                    .Select(each => each!.DeepClone())
                    .OrderBy(each => (string?)each["message"]),
            ];
    }

    static void AssertEqual(JsonNode? server, JsonNode? ours, string context) =>
        Assert.True(
            JsonNode.DeepEquals(server, ours),
            $"expected {server?.ToJsonString()}\nbut ours {ours?.ToJsonString()}\nafter {context}".Replace(
                "\\u0022",
                "'"
            )
        );
}
