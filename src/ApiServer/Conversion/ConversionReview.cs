using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Expressions;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Conversion;

/// <summary>One request to a CRD's conversion webhook, and the checks of its response.</summary>
sealed class ConversionReview(CustomVersion target, IReadOnlyList<Resource> objects, string uid)
{
    const string Kind = "ConversionReview";

    public JsonNode? Webhook => target.Definition.Spec["conversion"].Child("webhook");

    public JsonObject Request =>
        field ??= new()
        {
            ["apiVersion"] =
                $"apiextensions.k8s.io/{Webhook.StringsIn("conversionReviewVersions").FirstOrDefault(each => each is "v1" or "v1beta1", "v1")}",
            ["kind"] = Kind,
            ["request"] = new JsonObject
            {
                ["uid"] = uid,
                ["desiredAPIVersion"] = target.ApiVersion,
                ["objects"] = new JsonArray([
                    .. objects.Select(each => ObjectCodec.InOwnVersion(each, target.Definition)),
                ]),
            },
        };

    public ApiException Failure(string why) =>
        new(500, "", $"conversion webhook for {objects[0].ApiVersion}, Kind={objects[0].Kind} failed: {why}");

    /// <summary>The converted objects, in order.</summary>
    /// <exception cref="ApiException">500.</exception>
    public IReadOnlyList<JsonObject> Read(JsonObject review)
    {
        var response = review["response"];
        if (
            Request.StringIn("apiVersion") == Crds.ApiVersion
            && (review.StringIn("apiVersion"), review.StringIn("kind"), response.StringIn("uid"))
                != (Crds.ApiVersion, Kind, uid)
        )
            throw Failure("the response is not a ConversionReview with the version and uid of the request");
        if (response.Child("result").StringIn("status") != "Success")
            throw Failure(
                response.Child("result").Child("message").AsString() ?? "response.result.status is not Success"
            );
        var converted = response.ObjectsIn("convertedObjects");
        if (converted.Count != objects.Count)
            throw Failure($"it returned {converted.Count} objects for {objects.Count}");
        foreach (var (sent, received) in Request["request"].ObjectsIn("objects").Zip(converted))
        {
            if (
                received.StringIn("apiVersion") != target.ApiVersion
                || received.StringIn("kind") != sent.StringIn("kind")
            )
                throw Failure($"it returned an object that is not a {sent["kind"]} of {target.ApiVersion}");
            received["metadata"] = Metadata(sent["metadata"]!.AsObject(), received["metadata"]); // a stored object has them
        }

        return converted;
    }

    /// <summary>A webhook may change labels and annotations, and nothing else of the metadata.</summary>
    JsonObject Metadata(JsonObject sent, JsonNode? received)
    {
        if (
            Array.Find(["name", "namespace", "uid"], field => sent.StringIn(field) != received.StringIn(field)) is
            { } changed
        )
            throw Failure($"it changed metadata.{changed}");
        var metadata = sent.DeepClone().AsObject();
        Take("labels", (key, value) => NamedFormats.IsQualifiedName(key) && NamedFormats.IsLabelValue(value));
        Take("annotations", (key, _) => NamedFormats.IsQualifiedName(key.ToLowerInvariant()));
        return metadata;

        void Take(string field, Func<string, string, bool> isValid)
        {
            var given = received.Child(field);
            if (
                given is not null
                && (given as JsonObject)?.All(each => each.Value.AsString() is { } text && isValid(each.Key, text))
                    != true
            )
                throw Failure($"it returned invalid metadata.{field}");
            metadata[field] = given?.DeepClone();
        }
    }
}
