using System.Globalization;
using System.IO.Hashing;
using System.Text;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>
/// One archived log file. Its name has all that retention needs and most of what a search needs, so there is no index
/// to rebuild or to damage. Times are in Unix nanoseconds.
/// </summary>
/// <param name="Workload">See <see cref="HashOfWorkload"/>.</param>
/// <param name="Stream">See <see cref="HashOfStream"/>.</param>
/// <param name="Fingerprint">That of the <see cref="LiveLog"/> which it was.</param>
readonly record struct Segment(long First, long Last, uint Workload, ulong Stream, ulong Fingerprint, long Bytes)
{
    public string FileName =>
        string.Create(CultureInfo.InvariantCulture, $"{First}-{Last}-{Workload:x8}-{Stream:x16}-{Fingerprint:x16}.zst");

    /// <summary>Never 0, which stands for all workloads.</summary>
    public static uint HashOfWorkload(string workload) => XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(workload)) | 1;

    /// <summary>Identifies one run of one container.</summary>
    public static ulong HashOfStream(string uid, string container, int instance) =>
        XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{uid}/{container}/{instance}"));

    /// <summary>Null for another name.</summary>
    public static Segment? Parse(ReadOnlySpan<char> name, long bytes)
    {
        const NumberStyles Hex = NumberStyles.AllowHexSpecifier;
        var culture = CultureInfo.InvariantCulture;
        Span<Range> parts = stackalloc Range[7];
        return
            name.EndsWith(".zst")
            && name.SplitAny(parts, "-.") == 6
            && long.TryParse(name[parts[0]], NumberStyles.None, culture, out var first)
            && long.TryParse(name[parts[1]], NumberStyles.None, culture, out var last)
            && uint.TryParse(name[parts[2]], Hex, culture, out var workload)
            && ulong.TryParse(name[parts[3]], Hex, culture, out var stream)
            && ulong.TryParse(name[parts[4]], Hex, culture, out var fingerprint)
            && new Segment(first, last, workload, stream, fingerprint, bytes) is var segment
            && name.SequenceEqual(segment.FileName)
            ? segment
            : null;
    }
}
