using Orchestrator.Manifests;

namespace Orchestrator.Compose.Syntax;

/// <summary>Collects errors and warnings. One that an anchor repeats in several services is reported once.</summary>
public sealed class Diagnostics
{
    Dictionary<(Place, string), Problem> _errors = [];
    Dictionary<(Place, string), Problem> _warnings = [];

    public IReadOnlyList<Problem> Errors => [.. InputLimits.Reported(Sorted(_errors.Values))];

    public IReadOnlyList<Problem> Warnings => Sorted(_warnings.Values);

    public bool HasErrors => _errors.Count > 0;

    /// <summary>Further errors are dropped.</summary>
    internal bool IsFull => _errors.Count > InputLimits.MaxProblems;

    public void Error(Place place, string path, string message)
    {
        if (!IsFull)
            _errors.TryAdd((place, message), new(place, path, message));
    }

    public void Warn(Place place, string path, string message) =>
        _warnings.TryAdd((place, message), new(place, path, message));

    /// <summary>Whether a key, or one inside it, was rejected. What follows from its absence is not reported.</summary>
    internal bool HasErrorAt(string path) =>
        IsFull || _errors.Values.Any(each => $"{each.Path}.".StartsWith($"{path}.", StringComparison.Ordinal));

    /// <summary>Forgets what is reported meanwhile.</summary>
    internal T Muted<T>(Func<T> work)
    {
        var before = (_errors, _warnings);
        (_errors, _warnings) = (new(_errors), []);
        var result = work();
        (_errors, _warnings) = before;
        return result;
    }

    static List<Problem> Sorted(IEnumerable<Problem> problems) =>
        [
            .. problems
                .OrderBy(each => each.Place.File, StringComparer.Ordinal)
                .ThenBy(each => each.Place.Line)
                .ThenBy(each => each.Place.Column),
        ];
}
