using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.ApiMachinery.Display;

/// <summary>How messages name kinds and objects.</summary>
public static class ObjectText
{
    /// <summary><c>kind/name</c>, in a form that orch reads back as the same object.</summary>
    public static string NameOf(string storageName, string name)
    {
        var kind = BuiltInResources.Registry.FindByStorageName(storageName);
        return kind is null || BuiltInResources.WasCustom(kind)
            ? $"{storageName.ToLowerInvariant()}/{name}"
            : $"{Unambiguous(kind, kind.Singular)}/{name}";
    }

    /// <summary>With <c>-n</c> and its namespace, if it has one.</summary>
    public static string Located(Model.Meta.ResourceKey key) =>
        NameOf(key.Kind, key.Name) + (key.Namespace is "" ? "" : $" -n {key.Namespace}");

    /// <summary>The word, with the version behind it if it would mean another kind without.</summary>
    public static string Unambiguous(ResourceDefinition kind, string word) =>
        KindLookup.IsEndpointSliceAlias(word) ? $"{word}.{kind.Version}" : word;
}
