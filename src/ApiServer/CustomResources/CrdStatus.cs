using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>Computes the status of a CustomResourceDefinition.</summary>
static class CrdStatus
{
    /// <summary>The stored status, with the conditions of other writers, brought up to date.</summary>
    public static JsonObject Of(NameClaim claim, DateTimeOffset now)
    {
        var crd = claim.Definition;
        var status = WithStoredVersions(crd.Status, crd.StoredVersions);
        status["acceptedNames"] = claim.Accepted.ToJson();
        Set("NamesAccepted", claim.Conflict is null, claim.Conflict ?? ("NoConflicts", "no conflicts found"));
        Set(
            "Established",
            claim.IsServed,
            claim.IsServed
                ? ("InitialNamesAccepted", "the initial names have been accepted")
                : ("NotAccepted", "not all names are accepted")
        );
        if (ApiApproval.Of(crd) is { } approval)
            Set(
                "KubernetesAPIApprovalPolicyConformant",
                approval == ApiApproval.Approved,
                (
                    approval,
                    crd.Resource.Metadata.Annotations.GetValueOrDefault(ApiApproval.Annotation, ApiApproval.Rule)
                )
            );
        if (crd.IsTerminating && crd.Resource.Metadata.Finalizers.Contains(Crds.CleanupFinalizer))
            Set("Terminating", true, ("InstanceDeletionInProgress", "CustomResource deletion is in progress"));
        else if (crd.IsTerminating)
            Set("Terminating", false, ("InstanceDeletionCompleted", "no instances are left to delete"));
        return ObjectDecoder.Decode(
            status,
            UpstreamSchemas.Find(Crds.ApiVersion, Crds.KindName)!.Fields["status"].Schema
        ); // it is built in

        void Set(string type, bool holds, (string, string) why) => SetCondition(status, type, holds, why, now);
    }

    public static JsonObject OfDeleted(CustomDefinition crd, DateTimeOffset now)
    {
        var status = WithStoredVersions(crd.Status, crd.StoredVersions);
        SetCondition(
            status,
            "Terminating",
            true,
            (
                "InstanceDeletionPending",
                "CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon"
            ),
            now
        );
        return status;
    }

    public static JsonObject WithStoredVersions(JsonObject status, IEnumerable<string> versions)
    {
        var changed = status.DeepClone().AsObject();
        changed["storedVersions"] = versions.ToJsonStrings();
        return changed;
    }

    /// <summary>The CRD with this status and without its spec, which a status write would only drag through the log.</summary>
    public static Resource Carrying(CustomDefinition crd, JsonObject status) =>
        new Unstructured(Crds.ApiVersion, Crds.KindName)
        {
            Metadata = crd.Resource.Metadata with
            {
                Annotations = new Dictionary<string, string>(),
                ManagedFields = [],
            },
            OtherFields = new() { ["status"] = JsonElement.Parse(status.ToJsonString()) },
        };

    static void SetCondition(
        JsonObject status,
        string type,
        bool holds,
        (string Reason, string Message) why,
        DateTimeOffset now
    )
    {
        var conditions = (status["conditions"] ??= new JsonArray()).AsArray();
        var condition = conditions.FirstOrDefault(each => each.StringIn("type") == type);
        if (condition is null)
            conditions.Add(condition = new JsonObject { ["type"] = type });
        if (condition.StringIn("status") != holds.ToString())
            condition["lastTransitionTime"] = now.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
        (condition["status"], condition["reason"], condition["message"]) = (holds.ToString(), why.Reason, why.Message);
    }
}
