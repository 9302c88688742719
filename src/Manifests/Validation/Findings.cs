namespace Orchestrator.Manifests.Validation;

/// <summary>Collects what is wrong with one object, by field path.</summary>
/// <param name="toleratesUnsupported">See <see cref="Supported"/>.</param>
sealed class Findings(bool toleratesUnsupported = false)
{
    readonly List<(string Path, string Message)> _all = [];

    public IReadOnlyList<(string Path, string Message)> All => _all;

    public List<(string Path, string Message)> Warnings { get; } = [];

    /// <summary>A rule that Kubernetes does not have, and that is safe to break.</summary>
    /// <param name="consequence">What happens if it is broken, for the warning.</param>
    public void Supported(bool holds, string path, string message, string consequence)
    {
        if (!toleratesUnsupported) Require(holds, path, message);
        else if (!holds) Warnings.Add((path, consequence));
    }

    public void Add(string path, string message) => _all.Add((path, message));

    public void Require(bool holds, string path, string message)
    {
        if (!holds) Add(path, message);
    }

    /// <summary>Names every value that stands twice.</summary>
    public void Unique<T>(IReadOnlyList<T> items, Func<T, string?> valueOf, Func<int, string> pathOf)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < items.Count; i++)
        {
            if (valueOf(items[i]) is { } value && !seen.Add(value)) Add(pathOf(i), $"{value} is there already; each must be different");
        }
    }
}
