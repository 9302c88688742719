namespace Orchestrator.Compose.Conversion;

/// <summary>Converts Docker's labels, whose keys and values may be any text.</summary>
static class UserLabels
{
    /// <summary>Each becomes a label if Kubernetes allows it, else an annotation. None replaces one that is there.</summary>
    public static void Sort(Setting source, IDictionary<string, string> labels, IDictionary<string, string> annotations)
    {
        foreach (var label in source.Entries.OrderBy(each => each.Name, StringComparer.Ordinal))
        {
            if (!ComposeNames.IsLabelKey(label.Name) || label.Name.Contains("orchestrator/", StringComparison.Ordinal))
            {
                if (!IsRouting(label))
                    label.Warn("is skipped: Kubernetes does not allow this key, or the cluster uses it");
            }
            else
            {
                (label.Text is null || ComposeNames.IsLabelValue(label.Text) ? labels : annotations).TryAdd(
                    label.Name,
                    label.Text ?? ""
                );
            }
        }
    }

    static bool IsRouting(Setting label) => label.Name.StartsWith(TraefikLabels.Prefix, StringComparison.Ordinal);
}
