namespace Orchestrator.Kubernetes.Conformance.Client;

public abstract partial class ConformanceTest
{
    protected const string AnyFields = "type: object, x-kubernetes-preserve-unknown-fields: true";

    /// <summary>A custom kind in a group of this test.</summary>
    protected Kind Widget => new($"{Namespace}.example.com/v1", "Widget");

    /// <summary>The same without a namespace, and with a name in lower case, which is allowed.</summary>
    protected Kind GlobalWidget => Widget with { Name = "widget", Namespaced = false };

    protected static Kind AtVersion(Kind kind, string version) => kind with { ApiVersion = $"{kind.Group}/{version}" };

    protected static JsonObject CrdVersion(string name, bool storage, string schema = AnyFields) =>
        Yaml("name: $0, served: true, storage: $1, schema.openAPIV3Schema: $2", name, storage, Yaml(schema));

    protected static JsonObject CrdSpec(Kind kind, string schema = AnyFields) =>
        Yaml(
            "group: $0, scope: $4, names: {kind: $1, plural: $2}, versions: [$3]",
            kind.Group,
            kind.Name,
            kind.Plural,
            CrdVersion(kind.Version, true, schema),
            kind.Namespaced ? "Namespaced" : "Cluster"
        );

    /// <summary>Creates a CRD and waits until its kind is served.</summary>
    protected async Task<Resource> DefineAsync(
        Kind kind,
        string schema = AnyFields,
        string spec = "",
        params object?[] arguments
    )
    {
        var crd = await CreateAsync(
            Kind.Crd,
            $"{kind.Plural}.{kind.Group}",
            "spec: $0",
            CrdSpec(kind, schema).With(spec, arguments)
        );
        await crd.UntilAsync("status.conditions: [{type: Established, status: 'True'}]");
        await new Resource(Api, kind.Root, []).UntilAsync("resources: [{name: $0}]", kind.Plural);
        await new Resource(Api, kind.PathIn(Namespace), []).UntilAsync("items: []");
        return crd;
    }
}
