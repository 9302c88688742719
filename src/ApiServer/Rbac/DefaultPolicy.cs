using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Rbac;

/// <summary>Creates the default roles and bindings. Each new leader puts back what is missing of them.</summary>
sealed class DefaultPolicy(ClusterStore store, RequestPipeline pipeline, TimeProvider clock)
    : ReconcileTask("bootstrap", store, pipeline, clock)
{
    public const string Label = "kubernetes.io/bootstrapping";
    const string Reading = """["get","list","watch"]""";
    const string Writing = """["create","delete","deletecollection","patch","update"]""";
    const string AutoUpdate = "rbac.authorization.kubernetes.io/autoupdate";

    /// <summary>In Kubernetes, metrics-server brings such a role.</summary>
    const string MetricsReader = """
        {"apiVersion":"rbac.authorization.k8s.io/v1","kind":"ClusterRole",
         "metadata":{"name":"orchestrator:metrics-reader","labels":{
           "kubernetes.io/bootstrapping":"rbac-defaults","rbac.authorization.k8s.io/aggregate-to-view":"true"}},
         "rules":[{"verbs":["get","list"],"apiGroups":["metrics.k8s.io"],"resources":["pods","nodes"]}]}
        """;

    /// <summary>With <c>edit</c> in a namespace, what <c>orch deploy</c> needs: its own images, and previews.</summary>
    const string Deployer = """
        {"apiVersion":"rbac.authorization.k8s.io/v1","kind":"ClusterRole",
         "metadata":{"name":"orchestrator:deployer","labels":{"kubernetes.io/bootstrapping":"rbac-defaults"}},
         "rules":[{"verbs":["create","get"],"apiGroups":["orchestrator"],"resources":["images"]},
                  {"verbs":["create","delete"],"apiGroups":["orchestrator"],"resources":["previews"]},
                  {"verbs":["list"],"apiGroups":["orchestrator"],"resources":["previews"]}]}
        """;

    /// <summary>All that <c>orch deploy --preview</c> needs, and nothing of production; see <see cref="PreviewRights"/>.</summary>
    const string Previewer = """
        {"apiVersion":"rbac.authorization.k8s.io/v1","kind":"ClusterRole",
         "metadata":{"name":"orchestrator:previewer","labels":{"kubernetes.io/bootstrapping":"rbac-defaults"}},
         "rules":[{"verbs":["create","delete","edit","list"],"apiGroups":["orchestrator"],"resources":["previews"]},
                  {"verbs":["get"],"apiGroups":[""],"resources":["namespaces"]}]}
        """;

    /// <summary>For the cluster's registry. No default role includes them, since most images belong to no namespace.</summary>
    static string ImageRole(string name, string verbs) =>
        $$"""
            {"apiVersion":"rbac.authorization.k8s.io/v1","kind":"ClusterRole",
             "metadata":{"name":"orchestrator:{{name}}","labels":{"kubernetes.io/bootstrapping":"rbac-defaults"} },
             "rules":[{"verbs":{{verbs}},"apiGroups":["orchestrator"],"resources":["images"]}]}
            """;

    /// <summary>Moves, backups and restores of a namespace's volumes. Their locations are the administrator's.</summary>
    static string VolumeRole(string name, string aggregate, string verbs) =>
        AggregatedRole(
            name,
            aggregate,
            verbs,
            "storage.orchestrator",
            """["volumebackups","volumebackupschedules","volumemoves","volumerestores"]"""
        );

    /// <summary>Gateways are the administrator's, as they choose certificates for any host.</summary>
    static string RouteRole(string name, string aggregate, string verbs, string resources) =>
        AggregatedRole(name, aggregate, verbs, ControllerSwitches.GatewayApi, resources);

    static string CertificateRole(string name, string aggregate, string verbs) =>
        AggregatedRole(name, aggregate, verbs, ControllerSwitches.CertManager, """["certificates","issuers"]""");

    static string AggregatedRole(string name, string aggregate, string verbs, string group, string resources) =>
        $$"""
            {"apiVersion":"rbac.authorization.k8s.io/v1","kind":"ClusterRole",
             "metadata":{"name":"orchestrator:{{name}}","labels":{"kubernetes.io/bootstrapping":"rbac-defaults",
               "rbac.authorization.k8s.io/aggregate-to-{{aggregate}}":"true"} },
             "rules":[{"verbs":{{verbs}},"apiGroups":["{{group}}"],"resources":{{resources}} }]}
            """;

    protected override bool Concerns(Change change) =>
        change is { Before: null, After: Namespace { Name: "kube-system" or "kube-public" } }
        || (
            change.Key.Kind == Record.KindName
            && change.Key.Name.StartsWith(ClusterVersion.RecordPrefix, StringComparison.Ordinal)
        );

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids)
    {
        foreach (var wanted in Load(state))
        {
            if (
                wanted.Namespace.Length > 0
                && state.Find<Namespace>(Namespace.KindName, "", wanted.Namespace)?.IsBeingDeleted() != false
            )
                continue;
            if (state.Find(wanted.Key) is not Unstructured live)
                yield return new Create(wanted with { Metadata = wanted.Metadata with { Uid = ids.Uid() } });
            else if (
                live.Metadata.Annotations.GetValueOrDefault(AutoUpdate) != "false"
                && Completed(live, wanted) is { } completed
            )
                yield return new Update(completed);
        }
    }

    static Unstructured? Completed(Unstructured live, Unstructured wanted)
    {
        if (live.Field("aggregationRule") is not null || RbacPolicy.RoleOf(live) != RbacPolicy.RoleOf(wanted))
            return null;
        var field = wanted.Field("roleRef") is null ? "rules" : "subjects";
        var present = live.Field(field).Items().ToList();
        var missing = wanted
            .Field(field)
            .Items()
            .Where(each => !present.Exists(other => JsonElement.DeepEquals(each, other)))
            .ToList();
        return missing.Count == 0
            ? null
            : live.WithField(
                field,
                new JsonArray([.. present.Concat(missing).Select(each => JsonNode.Parse(each.GetRawText()))])
            );
    }

    static IEnumerable<Unstructured> Load(ClusterState state)
    {
        using var table = new StreamReader(
            typeof(DefaultPolicy).Assembly.GetManifestResourceStream("default-policy.txt")!
        ); // embedded by the project file
        return table
            .ReadToEnd()
            .Split('\n')
            .Where(line => line.StartsWith('{'))
            .Append(MetricsReader)
            .Append(Deployer)
            // An older server would bind it without knowing its limits, so until then `orch user add --previews` fails.
            .Concat(ClusterVersion.IsCurrent(state) ? [Previewer] : [])
            .Append(VolumeRole("volume-viewer", "view", Reading))
            .Append(VolumeRole("volume-editor", "edit", Writing))
            .Append(
                RouteRole(
                    "route-viewer",
                    "view",
                    Reading,
                    """["gateways","grpcroutes","httproutes","referencegrants"]"""
                )
            )
            .Append(RouteRole("route-editor", "edit", Writing, """["grpcroutes","httproutes","referencegrants"]"""))
            .Append(AggregatedRole("log-purger", "admin", """["delete"]""", "", """["pods/log"]"""))
            .Append(CertificateRole("certificate-viewer", "view", Reading))
            .Append(CertificateRole("certificate-editor", "edit", Writing))
            .Append(ImageRole("image-puller", """["get","list"]"""))
            .Append(ImageRole("image-pusher", """["create","get","list"]"""))
            .Select(json => (Unstructured)ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json)));
    }
}
