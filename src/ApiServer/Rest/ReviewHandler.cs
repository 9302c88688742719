using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiServer.Pipeline;

namespace Orchestrator.ApiServer.Rest;

/// <summary>Access, rules, token and self-subject reviews. Nothing is stored.</summary>
sealed class ReviewHandler : IRestHandler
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
            "SelfSubjectAccessReview" => Verdict(request, caller, spec),
            _ => Verdict(
                request,
                new Caller($"{spec?["user"]}", [.. (spec?["groups"]?.AsArray() ?? []).Select(each => $"{each}")]),
                spec
            ),
        };
        await request.Http.Response.WriteJsonAsync(review, 201);
    }

    static JsonObject Verdict(RestRequest request, Caller subject, JsonNode? spec)
    {
        var access = spec?["resourceAttributes"] is { } asked
            ? new RequestAttributes(
                $"{asked["verb"]}",
                request.Registry.All.FirstOrDefault(kind =>
                    kind.Group == $"{asked["group"]}" && kind.Plural == $"{asked["resource"]}"
                ),
                $"{asked["namespace"]}",
                Subresource: $"{asked["subresource"]}"
            )
            : new RequestAttributes(
                $"{spec?["nonResourceAttributes"]?["verb"]}",
                null,
                Name: $"{spec?["nonResourceAttributes"]?["path"]}"
            );
        return new JsonObject { ["allowed"] = Authorization.Allows(subject, access) };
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
