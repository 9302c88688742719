using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Rest;

/// <summary>Access, rules, token and self-subject reviews. Nothing is stored.</summary>
sealed class ReviewHandler(ClusterStore store) : IRestHandler
{
    public bool Handles(RestRequest request) => request.Kind.Group is "authorization.k8s.io" or "authentication.k8s.io";

    public async Task HandleAsync(RestRequest request)
    {
        var review = ObjectDecoder.Decode((await RequestBody.ReadAsync(request)).AsObject(), request.Kind.Schema);
        var (spec, caller) = (review["spec"], request.Caller);
        (review["apiVersion"], review["kind"]) = (request.Kind.ApiVersion, request.Kind.Kind);
        review["status"] = request.Kind.Kind switch
        {
            "SelfSubjectReview" => new JsonObject
            {
                ["userInfo"] = new JsonObject { ["username"] = caller.Name, ["groups"] = List([.. caller.Groups]) },
            },
            "TokenReview" => new JsonObject
            {
                ["user"] = new JsonObject(),
                ["error"] = "this cluster issues no bearer tokens",
            },
            "SelfSubjectRulesReview" => Rules(caller),
            "SelfSubjectAccessReview" => Verdict(caller, spec),
            _ => Verdict(
                new Caller($"{spec?["user"]}", [.. (spec?["groups"]?.AsArray() ?? []).Select(each => $"{each}")]),
                spec
            ),
        };
        await request.Http.Response.WriteJsonAsync(review, 201);
    }

    JsonObject Verdict(Caller subject, JsonNode? spec)
    {
        var access = spec?["resourceAttributes"] is { } asked
            ? new RequestAttributes(
                $"{asked["verb"]}",
                $"{asked["group"]}",
                $"{asked["resource"]}",
                $"{asked["namespace"]}",
                Subresource: $"{asked["subresource"]}"
            )
            : RequestAttributes.ForPath(
                $"{spec?["nonResourceAttributes"]?["verb"]}",
                $"{spec?["nonResourceAttributes"]?["path"]}"
            );
        return new JsonObject { ["allowed"] = Authorization.Allows(store.Current, subject, access) };
    }

    static JsonObject Rules(Caller caller)
    {
        var mayDoAll = caller.Groups.Contains(Caller.Administrators);
        return new JsonObject
        {
            ["resourceRules"] = mayDoAll ? new JsonArray(Everything("verbs", "apiGroups", "resources")) : [],
            ["nonResourceRules"] = mayDoAll ? new JsonArray(Everything("verbs", "nonResourceURLs")) : [],
            ["incomplete"] = false,
        };
    }

    static JsonObject Everything(params string[] fields) =>
        new(fields.Select(field => KeyValuePair.Create(field, (JsonNode?)List("*"))));

    static JsonArray List(params string[] texts) => new([.. texts.Select(text => (JsonNode)text)]);
}
