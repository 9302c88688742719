using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Manifests.Text;
using Orchestrator.Model.Meta;

namespace Orchestrator.Manifests;

/// <summary>Custom resources. Only their metadata is checked here: the server has the schema, and reports problems by path.</summary>
public sealed partial class ManifestReader
{
    /// <summary>Those of the cluster, and those that the documents themselves define, wherever they stand.</summary>
    void AddCustomKinds(List<Node> documents, Func<ResourceRegistry?> discover)
    {
        var objects = documents.SelectMany(ObjectsIn).ToList();
        if (
            !objects.Exists(each =>
                TextOf(each, "apiVersion")?.Split('/') is [var group, _] && !_registry.IsReserved(group)
            ) || discover() is not { } served
        )
            return;
        var definitions = new ManifestReader(_namespace, null);
        foreach (var crd in objects.Where(each => TextOf(each, "kind") == Crds.KindName))
            definitions.Document(crd, "");
        foreach (var crd in definitions._objects)
        {
            // Or all that is said would be that its kind is unknown.
            var errors = new FieldErrorList();
            CrdIdentity.Check(errors, CustomDefinition.Of(crd.Resource), served);
            _problems.AddRange(
                errors.All.Select(each => new Problem(crd.PlaceOf(each.Field), each.Field, each.Message))
            );
        }

        _registry = served.WithPending([.. definitions._objects.Select(each => each.Resource)]);
    }

    static IEnumerable<MappingNode> ObjectsIn(Node document) =>
        document switch
        {
            MappingNode list when ObjectLists.ItemsOf(list) is { } items => items.SelectMany(ObjectsIn),
            MappingNode single => [single],
            _ => [],
        };

    static string? TextOf(MappingNode mapping, string field) => (mapping.Find(field) as ScalarNode)?.Text;
}
