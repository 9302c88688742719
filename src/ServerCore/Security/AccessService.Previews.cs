using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.PodSecurity;
using Orchestrator.ApiServer.Previews;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;

namespace Orchestrator.ServerCore.Security;

/// <summary>The namespaces of previews, which users get who may not create namespaces.</summary>
sealed partial class AccessService
{
    public override Task<SetPreviewReply> SetPreview(SetPreviewRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var user = context.User();
            pipeline.Authorize(
                user,
                new(request.Delete ? "delete" : "create", "orchestrator", "previews", request.Namespace)
            );
            PreviewNamespace preview = new(request.Namespace, request.Name)
            {
                AllowsInternet = request.HasAllowInternet ? request.AllowInternet : null,
                MayLoosen = IsolationPlugin.MayLoosen(
                    store.Current,
                    user,
                    PreviewNames.NamespaceOf(request.Namespace, request.Name)
                ),
            };
            SetPreviewReply reply = new();
            // The server chooses all that is written, so the steps need no rights of the user's.
            WriteRequest write = new(Caller.Controller(user.Author), Origin.Orch, draft =>
            {
                var found = preview.FindIn(draft.State);
                var kept = request.KeepTtl && found is not null ? PreviewNames.LifeOf(found)?.Ttl : null;
                reply.Existed = found is not null;
                reply.TtlSeconds = (long?)kept?.TotalSeconds ?? request.TtlSeconds;
                reply.EnforcesIsolation = ServerFeatures.AllHave(draft.State, ServerFeatures.Ownership);
                foreach (
                    var operation in request.Delete
                        ? preview.Delete(draft.State)
                        : preview.Put(draft.State, reply.TtlSeconds, draft.Now)
                )
                    draft.Add(operation);
            });
            await pipeline.WriteAsync(write, context.CancellationToken);
            return reply;
        });
}
