using System.Globalization;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Documents;

/// <summary>
/// The resourceVersion of the Kubernetes API: a revision, and a position among its changes. Clients resume a watch from
/// the version of the last object they saw, so each change of a transaction needs its own.
/// </summary>
public readonly record struct ResourceVersion(long Revision, int Index)
{
    /// <summary>Room for the 10,000 operations of a transaction.</summary>
    const int IndexBits = 14;

    const int Last = (1 << IndexBits) - 1;

    /// <summary>Whether it comes after all changes of its revision.</summary>
    public bool IsEnd => Index == Last;

    public static ResourceVersion Of(Resource resource) =>
        OfChange(resource.Metadata.Revision(), resource.Metadata.ChangeIndex ?? 0);

    /// <summary>Changes beyond the room share one version, and a watch that resumes there gets all of those again.</summary>
    public static ResourceVersion OfChange(long revision, int index) => new(revision, Math.Min(index, Last - 1));

    /// <summary>That of a list or a bookmark.</summary>
    public static ResourceVersion EndOf(long revision) => new(revision, Last);

    /// <summary>Null if the text is no version.</summary>
    public static ResourceVersion? Parse(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new ResourceVersion(number >> IndexBits, (int)(number & Last))
            : null;

    /// <summary>Whether a client that has seen this version has seen that change.</summary>
    public bool Covers(long revision, int index) =>
        revision < Revision || (revision == Revision && (IsEnd || (index <= Index && index < Last - 1)));

    public override string ToString() => ((Revision << IndexBits) | (long)Index).ToString(CultureInfo.InvariantCulture);
}
