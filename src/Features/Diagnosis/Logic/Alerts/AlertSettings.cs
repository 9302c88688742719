using System.Text.Json.Serialization.Metadata;
using Orchestrator.Model.Meta;

namespace Orchestrator.Diagnosis.Alerts;

public sealed record AlertSettings(IReadOnlyList<Receiver> Receivers, IReadOnlyList<Silence> Silences)
{
    public IEnumerable<Receiver> AlertReceivers => Receivers.Where(each => each.Format != AlertFormats.Heartbeat);

    /// <summary>One working receiver is enough, because it is notified about the others.</summary>
    public bool CanAlert => !AlertReceivers.Any() || AlertReceivers.Any(each => each.Failure is null);

    public bool IsSilenced(AlertKey key, DateTimeOffset now) =>
        Silences.Any(each => now < each.EndsAt && each.Matches(key));
}

/// <summary>Where alerts go. Its URL is in a Secret. Stored as JSON.</summary>
/// <param name="Id">Changes with the URL or the format, so that the new destination gets what is firing.</param>
/// <param name="UrlDigest">Whoever may edit the Secret must not be able to redirect the servers' requests.</param>
public sealed record Receiver(string Name, string Id, string Format, string UrlDigest) : IJsonRecord<Receiver>
{
    static JsonTypeInfo<Receiver> IJsonRecord<Receiver>.Json => AlertJson.Default.Receiver;

    public const string Kind = "Receiver";

    public bool SendsLogs { get; init; }

    /// <summary>Tells clusters apart that share a destination.</summary>
    public string Cluster
    {
        get;
        init => field = value ?? "";
    } = "";

    /// <summary>Why deliveries keep failing; null while they work.</summary>
    public string? Failure { get; init; }

    public Finding? Problem() =>
        Failure is null
            ? null
            : new(new ResourceKey(Kind, "", Name), $"alerts cannot be delivered: {Failure}")
            {
                AlertName = AlertNames.ReceiverFailing,
                Advice = $"repair it, then run `orch alert test {Name}`",
            };
}

/// <summary>Holds back the alerts that match; an empty field matches all. Stored as JSON.</summary>
public sealed record Silence(
    string Id,
    string AlertName,
    ResourceKey Subject,
    DateTimeOffset EndsAt,
    string Author,
    string Comment
) : IJsonRecord<Silence>
{
    static JsonTypeInfo<Silence> IJsonRecord<Silence>.Json => AlertJson.Default.Silence;

    public bool Matches(AlertKey key) =>
        Matches(AlertName, key.Name)
        && Matches(Subject.Kind, key.Subject.Kind)
        && Matches(Subject.Namespace, key.Subject.Namespace)
        && Matches(Subject.Name, key.Subject.Name);

    static bool Matches(string wanted, string value) => wanted is "" || wanted == value;
}
