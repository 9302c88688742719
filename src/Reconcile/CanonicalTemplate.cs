using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Orchestrator.Model;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Deployments;

namespace Orchestrator.Reconcile;

/// <summary>
/// Compares and names pod templates. Every field counts, declared or not. Key
/// order, the API server's notes on exact values, and what controllers add to a revision's template do not.
/// </summary>
public static class CanonicalTemplate
{
    public static bool Same(PodTemplate left, PodTemplate right) =>
        Encode(left, keepZeroValues: true).SequenceEqual(Encode(right, keepZeroValues: true));

    /// <summary>
    /// Names a new revision. Zero values are left out, because whether they are encoded depends on how a release declares
    /// their field; templates that differ only in them collide.
    /// </summary>
    /// <param name="collisions">How many names were taken already.</param>
    public static string Hash(PodTemplate template, int collisions = 0) =>
        ShortHash.Of([
            .. Encode(template, keepZeroValues: false),
            .. Encoding.UTF8.GetBytes(collisions.ToString(CultureInfo.InvariantCulture)),
        ]);

    /// <summary>The template without the hash label and the content annotation.</summary>
    internal static PodTemplate AsWritten(PodTemplate template) =>
        template with
        {
            Metadata = template.Metadata with
            {
                Labels = template.Metadata.Labels.Where(each => each.Key != TemplateHash.Label).ToDictionary(),
                Annotations = template
                    .Metadata.Annotations.Where(each => each.Key != RolloutAnnotations.Content)
                    .ToDictionary(),
            },
        };

    /// <summary>
    /// Whether a field is one of the API server's notes, or the directive in a ControllerRevision that a client wrote.
    /// No Kubernetes field is named like them.
    /// </summary>
    internal static bool IsNote(string name) => name is "$omitted" or "$restored" or "$patch";

    internal static bool IsZero(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => value.EnumerateObject().All(field => IsNote(field.Name) || IsZero(field.Value)),
            JsonValueKind.Array => value.GetArrayLength() == 0,
            JsonValueKind.String => value.ValueEquals(""u8),
            JsonValueKind.Number => value.TryGetInt64(out var number) && number == 0,
            JsonValueKind.True => false,
            JsonValueKind.False or JsonValueKind.Null or JsonValueKind.Undefined => true,
        };

    static ReadOnlySpan<byte> Encode(PodTemplate template, bool keepZeroValues)
    {
        using var document = JsonDocument.Parse(ModelJson.Encode(AsWritten(template)));
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
            Write(writer, document.RootElement, keepZeroValues);
        return buffer.WrittenSpan;
    }

    static void Write(Utf8JsonWriter writer, JsonElement value, bool keepZeroValues)
    {
        if (value.ValueKind == JsonValueKind.Object)
        {
            writer.WriteStartObject();
            foreach (var field in value.EnumerateObject().OrderBy(field => field.Name, StringComparer.Ordinal))
            {
                if (IsNote(field.Name) || (!keepZeroValues && IsZero(field.Value)))
                    continue;
                writer.WritePropertyName(field.Name);
                Write(writer, field.Value, keepZeroValues);
            }

            writer.WriteEndObject();
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            writer.WriteStartArray();
            foreach (var item in value.EnumerateArray())
                Write(writer, item, keepZeroValues);
            writer.WriteEndArray();
        }
        else
            value.WriteTo(writer);
    }
}
