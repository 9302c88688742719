using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.Model;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Writers;

/// <summary>
/// Gives an object that a gRPC client puts back the stored fields which that client did not see: the notes of
/// <see cref="ExactValues"/>, and all that its own records may have dropped.
/// </summary>
/// <param name="isComplete">False for a client that drops the fields which it does not know.</param>
sealed class HiddenFields(bool isComplete)
{
    public Resource Restore(Resource wanted, Resource live)
    {
        var stored = ModelJson.Encode(live);
        if (SeenOf(live, stored) is not { } seen)
            return wanted;
        var json = Parse(ModelJson.Encode(wanted));
        Copy(Parse(stored), seen, json, FieldTable.Of(live));
        return ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json.ToJsonString()));
    }

    /// <summary>Null if nothing is hidden.</summary>
    JsonObject? SeenOf(Resource live, byte[] stored)
    {
        if (!isComplete)
            return
                live is not Unstructured && ModelJson.EncodeDeclared(live) is var known && known.Length != stored.Length
                ? Parse(known)
                : null;
        if (!ExactValues.MayBeIn(stored))
            return null;
        var seen = Parse(stored);
        ExactValues.Resolve(seen, FieldTable.Of(live), apply: false);
        return seen;
    }

    void Copy(JsonNode? stored, JsonNode? seen, JsonNode? wanted, FieldType record)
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
                foreach (var (index, item) in Match(shown, sent, ElementKeys.Of(record.Find(name))))
                    Copy(items[index], shown[index], item, inner);
            else
                Copy(value, saw[name], want[name], inner);
        }
    }

    /// <summary>Pairs the indexes of shown elements with what was sent for them.</summary>
    IEnumerable<(int Index, JsonNode? Item)> Match(JsonArray shown, JsonArray sent, ElementKeys? keys)
    {
        // A lost note is harmless, whereas a dropped field has to survive an edit of its element.
        if (isComplete)
            return shown.Select(seen => sent.FirstOrDefault(each => IsSameElement(seen, each))).Index();
        if (keys is null)
            return shown.Count == sent.Count ? sent.Index() : [];
        return sent.Select(each => (Index: shown.IndexOf(keys.Find(shown, each)), each)).Where(pair => pair.Index >= 0);
    }

    static bool IsSameElement(JsonNode? left, JsonNode? right) =>
        JsonNode.DeepEquals(left, right) || (left?["name"] is { } name && JsonNode.DeepEquals(name, right?["name"]));

    static JsonObject Parse(byte[] record) => JsonNode.Parse(record)!.AsObject(); // a record is an object
}
