using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rest;
using Orchestrator.Contracts;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Kubelet;

/// <summary>Decides on requests to a node's kubelet port, as a TokenReview and a SubjectAccessReview would.</summary>
public sealed class KubeletReviews(RequestAuthentication authentication, ClusterStore store, ServedResources resources)
{
    /// <param name="node">The authenticated agent's.</param>
    /// <param name="http">The agent's call, for the audit log.</param>
    public async Task<KubeletReview> ReviewAsync(string node, KubeletRequest request, HttpContext http)
    {
        var audit = authentication.BeginAudit(http);
        KubeletReview review = new() { Status = StatusCodes.Status200OK };
        try
        {
            var (user, _) = await authentication.VerifyAsync(request.BearerToken, [], http.RequestAborted);
            audit?.User = user;
            var endpoint = KubeletEndpoint.Find(request.Path)
                ?? throw new ApiException(404, "NotFound", KubeletEndpoint.NotFoundMessage);
            var state = store.Current;
            var sufficient = endpoint
                .Subresources.Select(each => new RequestAttributes("get", "", "nodes", "", node, each))
                .ToList();
            var access = sufficient.Find(each => Authorization.Allows(state, user, each)) ?? sufficient[0];
            Authorization.Require(state, user with { Audit = audit }, access);
            if (endpoint.Path == KubeletEndpoint.Pods)
                review.Body = ByteString.CopyFrom(NodePodList.Encode(state, resources.Current, node));
        }
        catch (Exception failure) when (RestErrors.Translate(failure, resources.Current) is { } denial)
        {
            review = new() { Status = denial.Code, Body = ByteString.CopyFromUtf8(denial.Message) };
        }

        audit?.Write(review.Status);
        return review;
    }
}
