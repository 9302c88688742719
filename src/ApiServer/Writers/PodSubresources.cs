using System.Text.Json.Nodes;
using Orchestrator.Manifests.Validation;

namespace Orchestrator.ApiServer.Writers;

/// <summary>
/// A write to <c>ephemeralcontainers</c> or <c>resize</c> sends a whole pod, of which only one part counts.
/// </summary>
static class PodSubresources
{
    static readonly string[] Lists = ["initContainers", "containers"];

    public static JsonObject Confine(string subresource, JsonObject before, JsonObject sent)
    {
        var confined = before.DeepClone().AsObject();
        var (from, to) = (sent["spec"], confined["spec"]);
        if (subresource == PodUpdateRules.EphemeralContainers)
        {
            DocumentWriter.Copy(from, to, "ephemeralContainers");
            return confined;
        }

        DocumentWriter.Copy(from, to, "resources");
        foreach (var list in Lists)
        {
            var (wanted, stored) = (from?[list] as JsonArray ?? [], to?[list] as JsonArray ?? []);
            if (!wanted.Select(Name).SequenceEqual(stored.Select(Name)))
                DocumentWriter.Copy(from, to, list); // for validation to reject
            else
                foreach (var (source, target) in wanted.Zip(stored))
                    DocumentWriter.Copy(source, target, "resources", "resizePolicy");
        }

        return confined;
    }

    static string? Name(JsonNode? container) => (string?)container?["name"];
}
