using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Manifests.Text;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Differential;

/// <summary>Reads lines of <c>RESOURCE PATCH [=> PATCH]...</c>, in which <c>$64</c> stands for 64 letters.</summary>
static partial class CaseFile
{
    /// <returns>The minimal object with the first patch, and the other patches.</returns>
    public static IEnumerable<(string Collection, JsonObject Created, string[] Patches)> Read(string name) =>
        from line in File.ReadLines(RepoRoot.Below("tests", "ApiServer.Tests", "Differential", $"{name}.txt")).Index()
        where !line.Item.StartsWith('#')
        let parts = Letters()
            .Replace(line.Item, count => new('a', int.Parse(count.Value[1..], provider: null)))
            .Split(' ', 2)
        let kind = BuiltInResources.Registry.All.First(each => each.Plural == parts[0] && each.StoredAs is null)
        let patches = Array.ConvertAll(parts[1].Split(" => "), each => YamlBody.Parse(each)!)
        select (
            CollectionOf(kind),
            MergePatch.Apply(MinimalObjects.Of(kind, $"{name}-line-{line.Index + 1}"), patches[0]),
            Array.ConvertAll(patches[1..], each => each.ToJsonString())
        );

    public static string CollectionOf(ResourceDefinition kind) =>
        $"{(kind.Group.Length == 0 ? "/api" : "/apis")}/{kind.ApiVersion}{(kind.Namespaced ? "/~" : "")}/{kind.Plural}";

    [GeneratedRegex(@"\$\d+")]
    private static partial Regex Letters();
}
