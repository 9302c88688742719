using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.Model;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Writers;

/// <summary>Gives an object that a gRPC client puts back the notes of <see cref="ExactValues"/>, which it did not see.</summary>
static class HiddenFields
{
    public static Resource Restore(Resource wanted, Resource live)
    {
        var stored = ModelJson.Encode(live);
        if (!ExactValues.MayBeIn(stored))
            return wanted;
        var (seen, json) = (Parse(stored), Parse(ModelJson.Encode(wanted)));
        ExactValues.Resolve(seen, FieldTable.Of(live), apply: false);
        Copy(Parse(stored), seen, json, FieldTable.Of(live));
        return ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json.ToJsonString()));
    }

    static void Copy(JsonNode? stored, JsonNode? seen, JsonNode? wanted, FieldType record)
    {
        if ((stored, seen, wanted) is not (JsonObject have, JsonObject saw, JsonObject want))
            return;
        foreach (var (name, value) in have)
        {
            if (!saw.ContainsKey(name))
                want.TryAdd(name, value?.DeepClone());
            else if (record.RecordAt(name) is not { } inner)
                continue;
            else if ((value, saw[name], want[name]) is (JsonArray items, JsonArray shown, JsonArray sent))
                foreach (var (index, item) in shown.Index())
                    Copy(items[index], item, sent.FirstOrDefault(each => IsSameElement(item, each)), inner);
            else
                Copy(value, saw[name], want[name], inner);
        }
    }

    static bool IsSameElement(JsonNode? left, JsonNode? right) =>
        JsonNode.DeepEquals(left, right) || (left?["name"] is { } name && JsonNode.DeepEquals(name, right?["name"]));

    static JsonObject Parse(byte[] record) => JsonNode.Parse(record)!.AsObject(); // a record is an object
}
