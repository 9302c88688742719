namespace Orchestrator.Model.Storage.Operations;

/// <summary>Keeps new pods off a claim while its volume is being replaced.</summary>
public static class VolumeHold
{
    /// <summary>On a PersistentVolume, which the claim's users can't edit: the operation, as <c>kind/name</c>.</summary>
    public const string Annotation = VolumeOperations.Group + "/held-by";

    public static string NameOf(IVolumeOperation operation) =>
        $"{operation.Key.Kind.ToLowerInvariant()}/{operation.Key.Name}";

    public static string? HolderOf(PersistentVolume? volume) =>
        volume?.Metadata.Annotations.GetValueOrDefault(Annotation);
}
