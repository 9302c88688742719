using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.Model;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>gRPC clients are not shown the notes of <see cref="ExactValues"/>, so an object that they put back gets them from the stored one.</summary>
static class HiddenNotes
{
    public static Resource Restore(Resource wanted, Resource live)
    {
        var bytes = ModelJson.Encode(live);
        if (!ExactValues.MayBeIn(bytes))
            return wanted;
        var (shown, json) = (JsonNode.Parse(bytes)!.AsObject(), JsonNode.Parse(ModelJson.Encode(wanted))!); // records are objects
        ExactValues.Resolve(shown, FieldTable.Of(live), apply: false);
        Copy(JsonNode.Parse(bytes), shown, json);
        return ModelJson.DecodeResource(System.Text.Encoding.UTF8.GetBytes(json.ToJsonString()));
    }

    static void Copy(JsonNode? stored, JsonNode? shown, JsonNode? wanted)
    {
        switch (stored, shown, wanted)
        {
            case (JsonObject have, JsonObject show, JsonObject want):
                foreach (var (name, value) in have)
                {
                    if (show.ContainsKey(name))
                        Copy(value, show[name], want[name]);
                    else
                        want[name] = value?.DeepClone();
                }

                break;
            case (JsonArray have, JsonArray show, JsonArray want):
                foreach (var (item, seen) in have.Zip(show))
                    Copy(item, seen, want.FirstOrDefault(each => IsSameElement(seen, each)));
                break;
        }
    }

    static bool IsSameElement(JsonNode? left, JsonNode? right) =>
        JsonNode.DeepEquals(left, right)
        || ((left as JsonObject)?["name"] is { } name && JsonNode.DeepEquals(name, (right as JsonObject)?["name"]));
}
