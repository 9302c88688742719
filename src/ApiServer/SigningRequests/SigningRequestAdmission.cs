using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile;

namespace Orchestrator.ApiServer.SigningRequests;

/// <summary>Records who asks for a certificate, and decides who may approve and sign it.</summary>
sealed class SigningRequestAdmission : IAdmissionPlugin
{
    const int MinSeconds = 600;
    static readonly string[] Verdicts = ["Approved", "Denied"];

    // Here and not in Mutate, so that no webhook changes the requester afterwards.
    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (
            write is not { Operation: not null, Resource: Unstructured { Key.Kind: SigningRequest.StorageName } wanted }
        )
            return write;
        switch (write.Operation, draft.State.Find(wanted.Key))
        {
            case (Create, _):
                Report(CheckNew(new(wanted)));
                return write with { Operation = new Create(WithRequester(wanted, draft.Caller).WithoutStatus()) };
            case (Update, Unstructured live):
                return write with { Operation = new Update(wanted with { OtherFields = live.OtherFields }) };
            case (UpdateStatus update, Unstructured live):
                var isApproval = draft.Access?.Subresource == "approval";
                var (before, after) = (new SigningRequest(live), new SigningRequest(Dated(new(wanted), draft.Now)));
                if (isApproval || !live.SameStatusAs(after.Resource))
                    RequireSigner(draft, isApproval ? "approve" : "sign", before.Signer);
                Report(CheckStatus(before, after, isApproval));
                return write with { Operation = update with { Resource = after.Resource } };
            default:
                return write;
        }

        void Report(IEnumerable<(string Path, ErrorMessage Message)> found) =>
            draft.Problems.AddRange(
                found.Select(each => new WriteProblem(write.Index, each.Path, each.Message) { Key = wanted.Key })
            );
    }

    static IEnumerable<(string, ErrorMessage)> CheckNew(SigningRequest request)
    {
        if (request.Parse() is not var (_, _, groups))
            yield return (
                "spec.request",
                "must be a PEM-encoded, self-signed PKCS#10 request with an RSA or ECDSA key"
            );
        else if (request.Signer == SigningRequest.ClientSigner && groups.Contains(Caller.Administrators))
            throw Authorization.Forbidden(
                new("create", SigningRequest.Group, "certificatesigningrequests", "", request.Resource.Name),
                $"{request.Signer} signs no certificate for the group {Caller.Administrators}"
            );
        if (
            request.Signer.Split('/') is not [var domain, { Length: > 0 }]
            || !domain.Contains('.', StringComparison.Ordinal)
        )
            yield return ("spec.signerName", "must be a domain and a path, such as example.com/signer");
        if (request.Usages.Length == 0)
            yield return ("spec.usages", ErrorCode.Empty.With("needs at least one usage, such as \"client auth\""));
        if (request.ExpirationSeconds < MinSeconds)
            yield return ("spec.expirationSeconds", $"must be at least {MinSeconds}");
    }

    static IEnumerable<(string, ErrorMessage)> CheckStatus(SigningRequest before, SigningRequest after, bool isApproval)
    {
        foreach (var final in Verdicts.Append("Failed").Where(type => !after.Is(type)))
        {
            if (before.Is(final) || after.Conditions.Any(each => each.Text("type") == final))
                yield return (
                    "status.conditions",
                    $"the condition {final} must have the status True, and can't be removed"
                );
        }

        if (Verdicts.All(after.Is))
            yield return ("status.conditions", "can't be both Approved and Denied");
        if (!isApproval && Verdicts.Any(type => after.Is(type) && !before.Is(type)))
            yield return ("status.conditions", "a request is approved or denied through the subresource approval");
        if ((isApproval || before.Certificate.Length > 0) && after.Certificate != before.Certificate)
            yield return ("status.certificate", "is set once, through the subresource status");
    }

    /// <summary>Conditions get the times that they lack.</summary>
    static Unstructured Dated(SigningRequest wanted, DateTimeOffset now)
    {
        var status = new JsonObject();
        foreach (
            var condition in wanted.Conditions.Select(each => JsonNode.Parse(each.GetRawText())).OfType<JsonObject>()
        )
        {
            condition["lastUpdateTime"] ??= JsonFields.Timestamp(now);
            condition["lastTransitionTime"] ??= JsonFields.Timestamp(now);
            (status["conditions"] ??= new JsonArray()).AsArray().Add((JsonNode)condition);
        }

        if (wanted.Certificate is { Length: > 0 } certificate)
            status["certificate"] = certificate;
        return wanted.Resource.WithField("status", status.Count == 0 ? null : status);
    }

    static Unstructured WithRequester(Unstructured request, Caller caller)
    {
        var spec = JsonNode.Parse(request.Field("spec")?.GetRawText() ?? "{}") as JsonObject ?? [];
        spec.Remove("uid");
        spec.Remove("extra");
        foreach (var (name, value) in caller.ToUserInfo())
            spec[name] = value?.DeepClone();
        return request.WithField("spec", spec);
    }

    static void RequireSigner(Draft draft, string verb, string signer)
    {
        var access = new RequestAttributes(verb, SigningRequest.Group, "signers", "", signer);
        if (!Authorization.Allows(draft.State, draft.Caller, access with { Name = $"{signer.Split('/')[0]}/*" }))
            Authorization.Require(draft.State, draft.Caller, access);
    }
}
