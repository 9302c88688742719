using System.Runtime.CompilerServices;
using Orchestrator.Model.Values;

namespace Orchestrator.Manifests.Validation;

/// <summary>Collects what is wrong with one object, by field path.</summary>
sealed class Findings
{
    readonly List<(string Path, ErrorMessage Message)> _all = [];

    public IReadOnlyList<(string Path, ErrorMessage Message)> All => _all;

    public List<(string Path, ErrorMessage Message)> Warnings { get; } = [];

    /// <summary>Warns of a value that Kubernetes accepts and that is not supported here, so that a chart still installs.</summary>
    /// <param name="consequence">What happens instead.</param>
    public void Supported(bool holds, string path, string consequence)
    {
        if (!holds) Warnings.Add((path, consequence));
    }

    public void Supported(bool holds, [InterpolatedStringHandlerArgument(nameof(holds))] ref FindingText path, string consequence)
    {
        if (!holds) Warnings.Add((path.Take(), consequence));
    }

    public void Add(string path, ErrorMessage message) => _all.Add((path, message));

    public void Require(bool holds, string path, ErrorMessage message)
    {
        if (!holds) Add(path, message);
    }

    public void Require(bool holds, [InterpolatedStringHandlerArgument(nameof(holds))] ref FindingText path, ErrorMessage message)
    {
        if (!holds) Add(path.Take(), message);
    }

    [OverloadResolutionPriority(1)]
    public void Require(bool holds, [InterpolatedStringHandlerArgument(nameof(holds))] ref FindingText path, [InterpolatedStringHandlerArgument(nameof(holds))] ref FindingText message)
    {
        if (!holds) Add(path.Take(), message.Take());
    }

    /// <summary>Names every value that stands twice.</summary>
    public void Unique<T>(IReadOnlyList<T> items, Func<T, string?> valueOf, Func<int, string> pathOf)
    {
        if (items.Count < 2) return;
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < items.Count; i++)
        {
            if (valueOf(items[i]) is { } value && !seen.Add(value)) Add(pathOf(i), ErrorCode.Duplicate.With($"{value} is a duplicate; each must be different"));
        }
    }
}
