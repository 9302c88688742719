using System.Globalization;

namespace Orchestrator.Model.Workloads;

/// <summary>Sets of a job's indexes as Kubernetes writes them: <c>0-2,5,6</c>.</summary>
public static class JobIndexes
{
    /// <param name="count">Indexes from this one on are left out: a client may write any status.</param>
    public static SortedSet<int> Read(string? text, int count)
    {
        SortedSet<int> all = [];
        foreach (var (first, last) in Ranges(text).OfType<(int, int)>())
        {
            for (var i = first; i <= last && i < count; i++)
                all.Add(i);
        }

        return all;
    }

    /// <summary>Whether the text has ranges in ascending order, without overlap, and below the count.</summary>
    public static bool IsValid(string text, int count)
    {
        var previous = -1;
        foreach (var range in Ranges(text))
        {
            if (range is not var (first, last) || first <= previous || last < first || last >= count)
                return false;
            previous = last;
        }

        return true;
    }

    /// <summary>Null for none.</summary>
    public static string? Write(SortedSet<int> all)
    {
        var ranges = all.Index()
            .GroupBy(each => each.Item - each.Index, each => each.Item)
            .Select(run =>
                run.Count() < 3
                    ? string.Join(',', run)
                    : string.Create(CultureInfo.InvariantCulture, $"{run.First()}-{run.Last()}")
            );
        return all.Count == 0 ? null : string.Join(',', ranges);
    }

    /// <summary>Null stands for a part that is no range.</summary>
    static IEnumerable<(int First, int Last)?> Ranges(string? text) =>
        from part in string.IsNullOrEmpty(text) ? [] : text.Split(',')
        let ends = part.Split('-')
        select ends.Length <= 2 && Number(ends[0]) is { } first && Number(ends[^1]) is { } last
            ? (first, last)
            : ((int, int)?)null;

    static int? Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
