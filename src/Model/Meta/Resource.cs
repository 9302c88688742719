using System.Text.Json.Serialization;
using Orchestrator.Model.Schema;

namespace Orchestrator.Model.Meta;

/// <summary>
/// An object of the cluster: what users apply and what the store keeps. Immutable; a change is a new object.
/// </summary>
[JsonConverter(typeof(ResourceConverter))]
public abstract record Resource(
    [property: JsonPropertyOrder(-9)] string ApiVersion,
    [property: JsonPropertyOrder(-8)] string Kind) : Extensible
{
    static readonly ObjectMeta NoMetadata = new();

    [JsonPropertyOrder(-7)]
    public ObjectMeta Metadata { get; init => field = value ?? NoMetadata; } = NoMetadata;

    [JsonIgnore]
    public string Name => Metadata.Name;

    /// <summary>The namespace, or the empty text for a kind that has none.</summary>
    [JsonIgnore]
    public string Namespace => Metadata.Namespace ?? "";

    [JsonIgnore]
    public ResourceKey Key => new(StorageKind(), Namespace, Name);

    /// <summary>See <see cref="Kinds.StorageName"/>.</summary>
    protected virtual string StorageKind() => Kind;

    /// <summary>This object's spec and metadata with the status of <paramref name="other"/>; itself for a kind without a status.</summary>
    public virtual Resource WithStatusOf(Resource other) => this;

    /// <summary>This object with the spec of <paramref name="other"/>; itself for a record without a spec.</summary>
    public virtual Resource WithSpecOf(Resource other) => this;

    /// <summary>True when the same was observed of both; true for a kind without a status.</summary>
    public virtual bool SameStatusAs(Resource other) => true;

    /// <summary>This object as it is before anything was observed of it; itself for a kind without a status.</summary>
    public virtual Resource WithoutStatus() => this;

    /// <summary>True when users wrote the same in both: everything but metadata and status is equal.</summary>
    public abstract bool SameSpecAs(Resource other);
}

/// <summary>A kind in the common shape: what is wanted, written by users, and what is observed, written by the cluster.</summary>
public abstract record Resource<TSpec, TStatus>(string ApiVersion, string Kind) : Resource(ApiVersion, Kind)
    where TSpec : class, new()
    where TStatus : class, new()
{
    static readonly TSpec NoSpec = new();
    static readonly TStatus NoStatus = new();

    [JsonPropertyOrder(1)]
    public TSpec Spec { get; init => field = value ?? NoSpec; } = NoSpec;

    [JsonPropertyOrder(2)]
    [SystemWritten]
    public TStatus Status { get; init => field = value ?? NoStatus; } = NoStatus;

    public override Resource WithStatusOf(Resource other) => this with { Status = ((Resource<TSpec, TStatus>)other).Status };

    public override Resource WithSpecOf(Resource other) => this with { Spec = ((Resource<TSpec, TStatus>)other).Spec };

    public override bool SameStatusAs(Resource other) => other is Resource<TSpec, TStatus> same && (ReferenceEquals(Status, same.Status) || ModelJson.Same(Status, same.Status));

    public override Resource WithoutStatus() => this with { Status = NoStatus };

    public override bool SameSpecAs(Resource other) =>
        other is Resource<TSpec, TStatus> same && (ReferenceEquals(Spec, same.Spec) || ModelJson.Same(Spec, same.Spec));
}
