using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Manifests.Checking;
using Orchestrator.Manifests.Text;
using Orchestrator.Model;
using Orchestrator.Model.Meta;

namespace Orchestrator.Manifests;

/// <summary>Turns a whole object in JSON, with its status and system fields, into the record that is stored.</summary>
public static class StoredForm
{
    /// <summary>The record that a kind's objects are read into: <see cref="Unstructured"/> if it has none, or has a CRD.</summary>
    public static JsonTypeInfo RecordOf(this ResourceDefinition kind) =>
        (kind.Custom is null ? Kinds.Find(kind.ApiVersion, kind.Kind)?.Schema : null)
        ?? ModelJson.SchemaOf<Unstructured>();

    /// <summary>The JSON that the record can be deserialized from; null if there are problems.</summary>
    public static JsonObject? Check(JsonObject json, ResourceDefinition kind, out IReadOnlyList<Problem> problems)
    {
        List<Problem> found = [];
        problems = found;
        Node document;
        try
        {
            document = JsonText.Read("request", System.Text.Encoding.UTF8.GetBytes(json.ToJsonString()));
        }
        catch (Exception deep) when (deep is JsonException or InvalidOperationException)
        {
            found.Add(new Problem(default, "", SchemaCheck.TooDeep));
            return null;
        }

        var type = kind.RecordOf().Type;
        var read = new SchemaCheck(found, [], kind) { TakesSystemFields = true }.CheckDocument(document, "");
        problems = [.. InputLimits.Reported(found)];
        if (found.Count > 0)
            return null;
        Defaults.Fill(read, type);
        return read;
    }
}
