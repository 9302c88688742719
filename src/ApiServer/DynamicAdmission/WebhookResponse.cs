using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Webhooks;

namespace Orchestrator.ApiServer.DynamicAdmission;

/// <summary>The <c>response</c> of an AdmissionReview.</summary>
sealed record WebhookResponse(
    string? Uid,
    bool? Allowed,
    WebhookResponse.Failure? Status,
    byte[]? Patch,
    string? PatchType,
    string?[]? Warnings,
    Dictionary<string, string?>? AuditAnnotations
)
{
    /// <exception cref="WebhookException">It is no valid response to what was sent.</exception>
    public static WebhookResponse Read(JsonObject sent, JsonObject received, bool isMutating)
    {
        WebhookResponse response;
        try
        {
            response = received["response"].Deserialize(AdmissionJson.Default.WebhookResponse)
                ?? throw Invalid("webhook response was absent");
        }
        catch (JsonException malformed)
        {
            throw Invalid($"response{malformed.Path?.TrimStart('$')} has the wrong type");
        }

        var (version, uid) = ($"{sent["apiVersion"]}", $"{sent["request"]?["uid"]}");
        if (version.EndsWith("v1beta1", StringComparison.Ordinal))
            return response; // that version has none of the rules below
        var problem = response switch
        {
            _ when response.Uid != uid => "response.uid is not that of the request",
            _ when $"{received["apiVersion"]}" != version || $"{received["kind"]}" != "AdmissionReview" =>
                $"expected webhook response of {version}, Kind=AdmissionReview",
            { Patch.Length: > 0 } or { PatchType: not null } when !isMutating =>
                "validating webhook may not return response.patch",
            { Patch.Length: > 0, PatchType: not "JSONPatch" } => "response.patchType must be JSONPatch",
            { Patch: null or [], PatchType: not null } => "webhook returned response.patchType but not response.patch",
            _ => null,
        };
        return problem is null ? response : throw Invalid(problem);
    }

    public ApiException ToDenial(string webhook)
    {
        var why = new[] { Status?.Message, Status?.Reason }.FirstOrDefault(each => !string.IsNullOrEmpty(each));
        var details = Status?.Details;
        return new ApiException(
            Status?.Code is >= 400 and < 600 and { } code ? code : 400,
            Status?.Reason ?? "",
            $"admission webhook \"{webhook}\" denied the request{(why is null ? " without explanation" : $": {why}")}"
        )
        {
            Subject = (details?.Group ?? "", details?.Kind ?? "", details?.Name ?? ""),
            Causes =
            [
                .. (details?.Causes ?? []).Select(each => new FieldError(
                    each?.Reason ?? "",
                    each?.Field ?? "",
                    each?.Message ?? ""
                )),
            ],
            RetryAfterSeconds = details?.RetryAfterSeconds is > 0 and var seconds ? seconds : null,
        };
    }

    static WebhookException Invalid(string problem) => new($"received invalid webhook response: {problem}");

    public sealed record Failure(int? Code, string? Reason, string? Message, Details? Details);

    public sealed record Details(
        string? Group,
        string? Kind,
        string? Name,
        FieldError?[]? Causes,
        int? RetryAfterSeconds
    );
}
