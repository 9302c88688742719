using System.Text.Json.Nodes;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;

namespace Orchestrator.Compose.Conversion;

/// <summary>The options of a named volume. They are labels, so that Docker still runs the file.</summary>
/// <param name="Size">The claim's request; null for the default.</param>
sealed record VolumeSettings(bool IsReplicated, string? Size)
{
    const string Prefix = VolumeOperations.Group + "/",
        SizeLabel = Prefix + "size";

    public static VolumeSettings Default { get; } = new(false, null);

    public static VolumeSettings Of(Setting volume)
    {
        var labels = volume["labels"];
        foreach (var label in labels.Entries.Where(each => each.Name.StartsWith(Prefix, StringComparison.Ordinal)))
        {
            if (label.Name is not (VolumeAnnotations.Replicated or SizeLabel))
                label.Error($"is unknown; the options are {VolumeAnnotations.Replicated} and {SizeLabel}");
        }

        var (replicated, size) = (labels[VolumeAnnotations.Replicated], labels[SizeLabel]);
        if (replicated is { Exists: true, IsTrue: false, IsFalse: false })
            replicated.Error("must be true or false");
        if (size.Exists && !(Quantity.TryParse(size.Text, out var bytes) && bytes.Units >= 1 << 20))
            size.Error("must be a size such as 10Gi");
        else if (replicated.IsTrue && !size.Exists)
            replicated.Error($"needs the label {SizeLabel}, such as 10Gi: a replicated volume has a fixed size");
        else
            return new(replicated.IsTrue, size.Text);
        return Default;
    }

    /// <summary>For a volume that is not a claim of the project.</summary>
    public static void Refuse(Setting volume, string reason)
    {
        if (volume["labels"][VolumeAnnotations.Replicated] is { IsTrue: true } label)
            label.Error($"can't be used here: {reason}");
    }

    public JsonObject? Annotations((string Key, string Value)? other = null) =>
        Json.Object((other?.Key ?? "", other?.Value), (VolumeAnnotations.Replicated, IsReplicated ? "true" : null));
}
