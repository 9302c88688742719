using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Writers;
using Orchestrator.Manifests;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;

namespace Orchestrator.Simulation;

/// <summary>Reads and writes the namespace default as the Kubernetes API does: with its decoding, defaults and admission.</summary>
sealed class KubernetesClient(SmallCluster cluster)
{
    static readonly ResourceRegistry Registry = BuiltInResources.Registry;

    readonly Ids _ids = new(seed: 7);

    /// <summary>The rollouts that the last write was found to cause.</summary>
    public IReadOnlyList<CausedRollout> Caused { get; private set; } = [];

    /// <summary>Server-side apply of YAML documents. The cluster settles after each.</summary>
    public void Apply(params IEnumerable<string> documents)
    {
        foreach (var document in documents)
        {
            var read = ManifestReader.Read([new ManifestFile("test.yaml", document)]);
            Assert.Empty(read.Problems);
            Apply(read.Objects.Single().Written);
        }
    }

    public void Apply(JsonNode body)
    {
        var kind = Registry.FindByKind($"{body["apiVersion"]}", $"{body["kind"]}")!;
        Patch(kind.StorageName, $"{body["metadata"]!["name"]}", PatchType.Apply, body);
    }

    /// <summary>Why admission rejects the apply of a YAML document.</summary>
    public string Rejection(string document)
    {
        var body = ManifestReader.Read([new ManifestFile("test.yaml", document)]).Objects.Single().Written;
        var kind = Registry.FindByKind($"{body["apiVersion"]}", $"{body["kind"]}")!;
        return Rejection(Admit(kind.StorageName, $"{body["metadata"]!["name"]}", PatchType.Apply, body));
    }

    /// <summary>Why admission rejects a merge patch.</summary>
    public string Rejection(string kind, string name, string patch) =>
        Rejection(Admit(kind, name, PatchType.Merge, JsonNode.Parse(patch)));

    static string Rejection(Decision decision) =>
        string.Join('\n', decision.Problems.Select(each => $"{each.Kind} {each.Path}: {each.Message}"));

    public void Patch(string kind, string name, PatchType type, JsonNode? patch, string subresource = "")
    {
        var decision = Admit(kind, name, type, patch, subresource);
        Assert.Empty(decision.Problems);
        Caused = CausedRollout.By(cluster.State, decision.Operations, cluster.Now);
        Assert.IsType<Applied>(cluster.Write(decision.Operations));
        cluster.Settle();
    }

    /// <summary>Writes nothing.</summary>
    public Decision Admit(string kind, string name, PatchType type, JsonNode? patch, string subresource = "")
    {
        var definition = Registry.FindByStorageName(kind)!;
        var target = new WriteTarget(definition, definition.Namespaced ? Namespace.Default : "", name, "test")
        {
            Force = type == PatchType.Apply,
            Subresource = subresource,
        };
        var draft = new Draft(cluster.State, Registry, Origin.Kubernetes, cluster.Now)
        {
            Caller = new Caller("admin", [Caller.Administrators]),
        };
        new DocumentWriter(draft, target).Patch(type, patch);
        return AdmissionChain.Admit(draft, new AdmissionContext(_ids.Uid));
    }

    public void Merge(string kind, string name, string patch, string subresource = "") =>
        Patch(kind, name, PatchType.Merge, JsonNode.Parse(patch), subresource);

    public JsonObject Get(string kind, string name) =>
        Assert.Single(List(kind), each => $"{each["metadata"]!["name"]}" == name);

    /// <summary>Oldest first.</summary>
    public List<JsonObject> List(string kind) =>
        [
            .. cluster
                .State.All<Resource>(kind)
                .OrderBy(each => each.Metadata.CreationTimestamp)
                .Select(each => new ObjectCodec(Registry, Registry.FindByStorageName(kind)!).Present(each)),
        ];

    /// <summary>The ReplicaSet that kubectl and Helm 3 take for the new one: the oldest with the Deployment's template.</summary>
    public JsonObject? NewReplicaSet(string deployment) =>
        List("ReplicaSet")
            .Find(set => JsonNode.DeepEquals(TemplateOf(set), Get("Deployment", deployment)["spec"]!["template"]));

    /// <summary>The patch of <c>kubectl rollout undo --to-revision</c>.</summary>
    public void Undo(string deployment, int revision)
    {
        const string Upstream = "deployment.kubernetes.io/";
        var set = List("ReplicaSet").Single(each => $"{AnnotationsOf(each)[$"{Upstream}revision"]}" == $"{revision}");
        var annotations = AnnotationsOf(Get("Deployment", deployment))
            .Where(each => IsKept(each.Key))
            .Concat(AnnotationsOf(set).Where(each => !IsKept(each.Key)))
            .Select(each => KeyValuePair.Create(each.Key, each.Value?.DeepClone()));
        JsonArray patch =
        [
            Replace("/spec/template", TemplateOf(set)),
            Replace("/metadata/annotations", new JsonObject(annotations)),
        ];
        Patch("Deployment", deployment, PatchType.Json, patch);

        static bool IsKept(string name) =>
            name.StartsWith(Upstream, StringComparison.Ordinal)
            || name == "kubectl.kubernetes.io/last-applied-configuration";

        static JsonNode Replace(string path, JsonNode value) =>
            new JsonObject
            {
                ["op"] = "replace",
                ["path"] = path,
                ["value"] = value,
            };
    }

    static JsonObject AnnotationsOf(JsonObject document) => document["metadata"]!["annotations"]!.AsObject();

    static JsonNode TemplateOf(JsonObject set)
    {
        var template = set["spec"]!["template"]!.DeepClone();
        template["metadata"]!["labels"]!.AsObject().Remove("pod-template-hash");
        return template;
    }
}
