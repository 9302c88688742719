using System.Globalization;
using System.Text;
using Orchestrator.Model.Events;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Events;

/// <summary>Stores occurrences as core/v1 Events, folds repeats into one Event, and removes old ones.</summary>
public static class EventWrites
{
    /// <summary>Every server keeps them in memory, about 2 KB each. Beyond this the oldest go early.</summary>
    public const int MaxStored = 5000;

    /// <summary>Upstream's limit for a note.</summary>
    const int MaxMessageLength = 1024;

    /// <summary>Leaves room for the suffix in a name of 253 characters.</summary>
    const int MaxPrefixLength = 220;

    /// <summary>Upstream's default.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    /// <summary>One operation for each distinct occurrence. Those in a namespace that is being deleted are dropped.</summary>
    public static IReadOnlyList<Operation> Record(ClusterState state, IEnumerable<Occurrence> occurrences, Ids ids) =>
        [
            .. occurrences
                .Where(each =>
                    state.Find<Namespace>(Namespace.KindName, "", NamespaceOf(each))?.IsBeingDeleted() == false
                )
                .Select(each => each with { Message = Shortened(each.Message) })
                .GroupBy(Fingerprint)
                .Select((repeats, index) => Record(state, repeats.Key, [.. repeats], index, ids)),
        ];

    /// <summary>Deletes Events, also those of clients, an hour after they last happened, and those beyond the limit.</summary>
    public static IEnumerable<Operation> Expire(ClusterState state, DateTimeOffset now, TimeRebase? rebase = null)
    {
        var events = state
            .All<Unstructured>(TransientKinds.Event)
            .Where(each => each.Metadata.DeletionTimestamp is null)
            .OrderBy(each => each.Metadata.Revision())
            .ToList();
        return events
            .Where(
                (each, index) =>
                    index < events.Count - MaxStored || rebase.Apply(LastActive(each, now)) <= now - Lifetime
            )
            .Select(each => new Delete(each.Key, each.Metadata.Uid));
    }

    // A client's timestamps can neither expire an Event before its hour nor keep it for ever.
    static DateTimeOffset LastActive(Unstructured stored, DateTimeOffset now)
    {
        var created = stored.Metadata.CreationTimestamp ?? DateTimeOffset.MinValue;
        return created <= now - Lifetime && new EventView(stored).LastSeen is { } seen && seen > created && seen <= now
            ? seen
            : created;
    }

    static Operation Record(ClusterState state, string fingerprint, List<Occurrence> repeats, int index, Ids ids)
    {
        var (first, last) = (repeats[0], repeats[^1]);
        var (name, home) = (first.Subject.Name, NamespaceOf(first));
        var prefix = name[..Math.Min(name.Length, MaxPrefixLength)].TrimEnd('-', '.') + ".";
        var stored = state
            .After(TransientKinds.Event, home, new ResourceKey(TransientKinds.Event, home, prefix))
            .TakeWhile(each => each.Name.StartsWith(prefix, StringComparison.Ordinal))
            .FirstOrDefault(each => each.Name.EndsWith(fingerprint, StringComparison.Ordinal));
        if (stored is not null && EventView.Of(stored) is { } known)
            return new Update(
                ToEvent(stored.Metadata, last, known.FirstSeen ?? first.Time, (long)known.Count + repeats.Count)
            );

        // Timestamps are whole seconds, so within a second clients show Events in the order of their names.
        var order = string.Create(CultureInfo.InvariantCulture, $"{first.Time.ToUnixTimeMilliseconds():x11}{index:x3}");
        var metadata = new ObjectMeta
        {
            Name = prefix + order + fingerprint,
            Namespace = home,
            Uid = ids.Uid(),
        };
        return new Create(ToEvent(metadata, last, first.Time, repeats.Count));
    }

    static Unstructured ToEvent(ObjectMeta metadata, Occurrence occurrence, DateTimeOffset firstSeen, long count) =>
        new("v1", TransientKinds.Event)
        {
            Metadata = metadata,
            OtherFields = JsonFields.Build(json =>
            {
                var subject = occurrence.Subject;
                json.WriteStartObject("involvedObject");
                json.WriteString("apiVersion", subject.ApiVersion);
                json.WriteString("kind", subject.Kind);
                json.WriteText("namespace", subject.Namespace);
                json.WriteString("name", subject.Name);
                json.WriteText("uid", EventView.UidOf(subject));
                json.WriteText("fieldPath", occurrence.FieldPath);
                json.WriteEndObject();
                json.WriteString("type", occurrence.Type);
                json.WriteString("reason", occurrence.Reason);
                json.WriteString("message", occurrence.Message);
                json.WriteStartObject("source");
                json.WriteString("component", occurrence.Component);
                json.WriteText("host", occurrence.Host);
                json.WriteEndObject();
                json.WriteString("reportingComponent", occurrence.Component);
                json.WriteText("reportingInstance", occurrence.Host);
                json.WriteString("firstTimestamp", JsonFields.Timestamp(firstSeen));
                json.WriteString("lastTimestamp", JsonFields.Timestamp(occurrence.Time));
                json.WriteNumber("count", Math.Min(count, int.MaxValue));
            }),
        };

    /// <summary>The same for repeats. It ends the Event's name, so that any leader finds the Event to fold them into.</summary>
    static string Fingerprint(Occurrence each) =>
        ShortHash.Of(
            Encoding.UTF8.GetBytes(
                $"{each.Subject.Key}\n{each.Subject.Metadata.Uid}\n{each.FieldPath}\n{each.Type}\n{each.Reason}\n{each.Message}"
            )
        );

    static string NamespaceOf(Occurrence occurrence) =>
        occurrence.Subject.Namespace is { Length: > 0 } name ? name : Namespace.Default;

    static string Shortened(string message) =>
        message.Length <= MaxMessageLength
            ? message
            : message[
                ..(char.IsHighSurrogate(message[MaxMessageLength - 1]) ? MaxMessageLength - 1 : MaxMessageLength)
            ];
}
