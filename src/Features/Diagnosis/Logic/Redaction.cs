using System.Collections.Frozen;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Meta;

namespace Orchestrator.Diagnosis;

/// <summary>
/// Objects and findings for strangers. Text is kept only in listed fields, because passwords also turn up in commands,
/// probes, annotations and status messages, and because a new field must not leak.
/// </summary>
public static class Redaction
{
    public const string Mark = "(redacted)";

    static readonly FrozenSet<string> KeptFields = Words(
        """
        apiVersion kind name namespace uid resourceVersion finalizers type status reason phase image imagePullPolicy
        creationTimestamp deletionTimestamp lastTransitionTime lastUpdateTime startTime startedAt finishedAt
        completionTime lastScheduleTime lastSuccessfulTime schedule timeZone concurrencyPolicy restartPolicy dnsPolicy
        nodeName hostIP podIP podCIDR ip address addresses networks clusterIP clusterIPs cidr except protocol port
        targetPort host hosts hostnames pathType ingressClassName externalTrafficPolicy internalTrafficPolicy
        policyTypes key operator effect topologyKey secretName claimName volumeName storageClassName accessModes
        mountPath provisioner serviceAccountName priorityClassName runtimeClassName qosClass
        """
    );

    static readonly FrozenSet<string> KeptMaps = Words(
            "labels matchLabels selector nodeSelector requests limits capacity allocatable nodeInfo"
        ),
        FreeMaps = Words("annotations parameters options volumeAttributes");

    public static JsonNode? Of(Resource resource) => Redact(JsonNode.Parse(ModelJson.Encode(resource)), "");

    /// <summary>A finding of objects may quote a command or a container's output, after a colon or in its details.</summary>
    public static Finding Of(Finding finding) =>
        finding with
        {
            Summary =
                finding.Subject.Namespace is "" && finding.AlertName != AlertNames.BackupFailed
                    ? finding.Summary
                    : finding.Summary.Split(": ")[0],
            Details = [],
            LogLines = [],
            Causes = [.. finding.Causes.Select(Of)],
        };

    static JsonNode? Redact(JsonNode? node, string field) =>
        node switch
        {
            JsonObject map when KeptMaps.Contains(field) => map.DeepClone(),
            JsonObject map => new JsonObject(
                map.Select(each =>
                    KeyValuePair.Create(each.Key, FreeMaps.Contains(field) ? Mark : Redact(each.Value, each.Key))
                )
            ),
            JsonArray list => new JsonArray([.. list.Select(each => Redact(each, field))]),
            JsonValue value when value.GetValueKind() == JsonValueKind.String && !KeptFields.Contains(field) => Mark,
            _ => node?.DeepClone(),
        };

    static FrozenSet<string> Words(string text) => text.Split([' ', '\n']).ToFrozenSet();
}
