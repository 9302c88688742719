namespace Orchestrator.Model.Meta;

/// <summary>How CustomResourceDefinitions are stored.</summary>
public static class Crds
{
    public const string ApiVersion = "apiextensions.k8s.io/v1";

    public const string KindName = "CustomResourceDefinition";

    public const string StorageName = "CustomResourceDefinition.apiextensions.k8s.io";

    /// <summary>Keeps a deleted definition until its objects are gone.</summary>
    public const string CleanupFinalizer = "customresourcecleanup.apiextensions.k8s.io";

    public static ResourceKey KeyOf(string name) => new(StorageName, "", name);

    public static Resource WithCleanupFinalizer(Resource crd) =>
        crd with
        {
            Metadata = crd.Metadata with { Finalizers = [.. crd.Metadata.Finalizers.Union([CleanupFinalizer])] },
        };
}
