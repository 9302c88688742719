using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Reconcile;

/// <summary>The objects that clients expect in every cluster. One that is deleted is created again.</summary>
public static class BuiltInObjects
{
    static readonly string[] SystemNamespaces = ["kube-system", "kube-public", "kube-node-lease"];

    public static Plan Missing(ClusterState state, Ids ids, Ipv6Plan? ipv6 = null)
    {
        Resource[] wanted =
        [
            NamespaceOf(Namespace.Default),
            .. SystemNamespaces.Select(NamespaceOf),
            IngressClass(),
            SizedClass(SizedVolumes.ClassName, SizedVolumes.Provisioner),
            SizedClass(ReplicatedVolumes.ClassName, ReplicatedVolumes.Provisioner),
            .. Routes.GatewayClasses.IsWanted(state) ? [Routes.GatewayClasses.Own()] : (Resource[])[],
            ServiceCidr(ipv6),
        ];
        return new Plan([
            .. wanted
                .Where(each => state.Find(each.Key) is null)
                .Select(each => new Create(each with { Metadata = each.Metadata with { Uid = ids.Uid() } })),
        ]);
    }

    /// <summary>Whether one may be missing after this change.</summary>
    public static bool Concerns(Change change) =>
        change.Key.Kind
            is Namespace.KindName
                or Routes.IngressClasses.Kind
                or StorageClass.KindName
                or Routes.GatewayClasses.Kind
                or "ServiceCIDR.networking.k8s.io"
                or Crds.StorageName
            ? change.After is null
            : change.Key == ControllerSwitches.Key
                || (
                    change.Key.Kind == Record.KindName
                    && change.Key.Name.StartsWith(ClusterVersion.RecordPrefix, StringComparison.Ordinal)
                );

    static Namespace NamespaceOf(string name) =>
        new()
        {
            Metadata = new ObjectMeta { Name = name },
            Status = new NamespaceStatus { Phase = "Active" },
        };

    static StorageClass SizedClass(string name, string provisioner) =>
        new()
        {
            Metadata = new ObjectMeta { Name = name },
            Provisioner = provisioner,
            ReclaimPolicy = ReclaimPolicy.Retain,
            OtherFields = JsonFields.Build(json => json.WriteBoolean("allowVolumeExpansion", true)),
        };

    // Network add-ons and virtual clusters read the Service range from it.
    static Unstructured ServiceCidr(Ipv6Plan? ipv6)
    {
        var cidrs = ipv6 is null
            ? new JsonArray($"{ServiceNetwork.Range}")
            : new JsonArray($"{ServiceNetwork.Range}", $"{ipv6.Services}");
        return new Unstructured("networking.k8s.io/v1", "ServiceCIDR")
        {
            Metadata = new() { Name = "kubernetes" },
        }.WithField("spec", new JsonObject { ["cidrs"] = cidrs });
    }

    // The default class, because the ingress also serves Ingresses that name none.
    static Unstructured IngressClass() =>
        new("networking.k8s.io/v1", "IngressClass")
        {
            Metadata = new ObjectMeta
            {
                Name = Ingress.OwnClass,
                Annotations = new Dictionary<string, string>
                {
                    ["ingressclass.kubernetes.io/is-default-class"] = "true",
                },
            },
            OtherFields = JsonFields.Build(json =>
            {
                json.WriteStartObject("spec");
                json.WriteString("controller", Routes.IngressClasses.Controller);
                json.WriteEndObject();
            }),
        };
}
