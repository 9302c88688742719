using Grpc.Core;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Selectors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>The gRPC API for users and their tools.</summary>
public sealed partial class ClusterService(RequestPipeline pipeline, ClusterStore store, INodeGateway calls, IClusterMetrics metrics, ApiServerOptions options, TimeProvider clock,
    IClusterImages? images = null) : Cluster.ClusterBase
{
    const int LongestName = 253;

    public override Task<ResourceMessage> Get(GetRequest request, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        var key = KeyOf(request.Kind, request.Namespace, request.Name);
        var onlySettings = request.At is null && PreviewRights.ShowsOnlySettings(store.Current, context.User(), key);
        pipeline.Authorize(context.User(), onlySettings ? PreviewRights.Edit(key.Namespace) : new RequestAttributes("get", KindOf(request.Kind), key.Namespace, key.Name));
        var state = await StateAsync(request.At, request.Consistency, FilterOf(KindOf(request.Kind), key.Namespace, key.Name), context);
        if (onlySettings && state.Find(key) is Model.Configuration.ConfigMap settings) return PreviewRights.SettingsOf(settings).ToUserMessage();
        if (request.At is null && state.Find(key) is { } found) WarnIfStale(state, [found], context);
        return state.Find(key) is { } shown && (request.At is null || !VisibleTo(context).IsOfEarlierTenant(shown)) ? shown.ToUserMessage() : throw (request.At is null ? RpcErrors.NotFound(key) : RpcErrors.NotFoundAt(key, state.Revision));
    });

    public override Task<VersionReply> Version(VersionRequest request, ServerCallContext context) => Task.FromResult(new VersionReply
    {
        Version = options.Version,
        Server = options.ServerName,
        Leader = store.Leader is null ? "" : store.Current.Leader ?? "",
        Revision = store.Current.Revision,
        VipApi = VirtualIp.All(store.Current).FirstOrDefault()?.Api ?? "",
    });

    ResourceKey KeyOf(string kindName, string @namespace, string name)
    {
        var kind = KindOf(kindName);
        if (name.Length == 0) throw RpcErrors.Invalid($"the name of the {kind.Singular} is required");
        if (Math.Max(name.Length, @namespace.Length) > LongestName) throw RpcErrors.Invalid($"the name of a {kind.Singular} has at most {LongestName} characters");
        return new ResourceKey(kind.StorageName, kind.Namespaced ? @namespace.Length == 0 ? Namespace.Default : @namespace : "", name);
    }

    ResourceDefinition KindOf(string name) =>
        pipeline.Registry.FindByStorageName(name) ?? pipeline.Registry.FindByWord(name) ?? throw RpcErrors.Invalid($"there is no kind {name}");

    ObjectFilter AuthorizedFilter(ServerCallContext context, string verb, string kindName, string @namespace, string labels, string fields)
    {
        if (!LabelSelectorText.TryParse(labels, out var selector, out var problem)) throw RpcErrors.Invalid(problem ?? "");
        var kind = KindOf(kindName);
        pipeline.Authorize(context.User(), new RequestAttributes(verb, kind, @namespace) { Name = RequestAttributes.NameSelectedBy(fields) });
        return new ObjectFilter(new ObjectCodec(pipeline.Registry, kind), @namespace, selector.Matches, FieldSelector.Parse(fields, kind));
    }
}
