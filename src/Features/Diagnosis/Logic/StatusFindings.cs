using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Meta;

namespace Orchestrator.Diagnosis;

/// <summary>Problems of any other kind, custom resources included, by the conventions of phases and conditions.</summary>
static class StatusFindings
{
    static readonly string[] ShouldHold =
    [
        "Ready",
        "Available",
        "Accepted",
        "Programmed",
        "Established",
        "AbleToScale",
        "ScalingActive",
    ];

    static readonly string[] ShouldNotHold = ["Failed", "Degraded", "Stalled", "Overdue", "ReplicaFailure"];

    public static Finding? Of(Resource resource)
    {
        if (JsonNode.Parse(ModelJson.Encode(resource))?["status"] is not JsonObject status)
            return null;
        if ($"{status["phase"]}" == "Failed")
            return new(resource.Key, $"failed: {status["message"] ?? status["reason"] ?? "no reason was reported"}");
        var shouldHold = resource.Key.Kind == CustomFindings.Certificates ? ["Ready", "Issuing"] : ShouldHold; // a failing renewal
        var problems = (status["conditions"] as JsonArray ?? [])
            .OfType<JsonObject>()
            .Where(each => ($"{each["status"]}" == "True" ? ShouldNotHold : shouldHold).Contains($"{each["type"]}"))
            .Where(each => $"{each["reason"]}" != "ScalingDisabled") // an autoscaler of a workload that is scaled to zero
            .Select(each => $"{each["type"]} is {each["status"]}: {each["message"] ?? each["reason"]}")
            .ToList();
        return problems.Count == 0 ? null : new(resource.Key, problems[0]) { Details = problems[1..] };
    }
}
