using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.PodSecurity;
using Orchestrator.ApiServer.Previews;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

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
                Branch = request.Branch,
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
                reply.EnforcesIsolation = ClusterVersion.IsCurrent(draft.State);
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

    public override Task<ListPreviewsReply> ListPreviews(ListPreviewsRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            pipeline.Authorize(context.User(), new("list", "orchestrator", "previews", request.Namespace));
            var state = await store.ReadAsync(context.CancellationToken);
            return new ListPreviewsReply { Previews = { PreviewsOf(state, request.Namespace) } };
        });

    internal static IEnumerable<PreviewSummary> PreviewsOf(ClusterState state, string application) =>
        from home in state.All<Namespace>(Namespace.KindName)
        where PreviewNames.ParentOf(home) == application
        let life = PreviewNames.LifeOf(home)
        select new PreviewSummary
        {
            Name = home.Metadata.Annotations.GetValueOrDefault(PreviewNames.Branch)
                ?? PreviewNames.NameIn(application, home.Name),
            Namespace = home.Name,
            Hosts = { state.In<Ingress>(Ingress.KindName, home.Name).SelectMany(route => route.Hosts()).Distinct() },
            ExpiresUnixSeconds = (life?.Since + life?.Ttl)?.ToUnixTimeSeconds() ?? 0,
            IsBeingRemoved = home.IsBeingDeleted(),
        };
}
