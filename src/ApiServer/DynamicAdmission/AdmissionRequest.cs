using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.DynamicAdmission;

/// <summary>One operation on one object, as webhooks and policies see it.</summary>
/// <param name="kind">In the version that the client used.</param>
abstract class AdmissionRequest(ClusterState state, ResourceRegistry registry, Caller caller, ResourceDefinition kind)
{
    /// <summary>A webhook's response may be much larger than a client's should become.</summary>
    const int MaxWarnings = 32,
        MaxWarningLength = 1024;

    readonly ConcurrentQueue<string> _warnings = [];

    public ClusterState State => state;

    public ResourceRegistry Registry => registry;

    public Caller Caller => caller;

    public ResourceDefinition Kind => kind;

    /// <summary>CREATE, UPDATE, DELETE or CONNECT.</summary>
    public abstract string Operation { get; }

    /// <summary>That of a Namespace is its own name.</summary>
    public abstract string Namespace { get; }

    public abstract string Name { get; }

    public abstract string Subresource { get; }

    public virtual bool DryRun => false;

    /// <summary>Whether it counts towards the server's limit of requests in flight.</summary>
    public virtual bool IsInFlight => false;

    public IEnumerable<string> Warnings => _warnings;

    /// <summary>Whether a webhook or a policy has looked at the object.</summary>
    public bool WasReviewed { get; private set; }

    /// <summary>All served versions of the same objects.</summary>
    public ResourceDefinition[] Versions =>
        field ??= [.. registry.All.Where(each => each.Plural == kind.Plural && each.StorageName == kind.StorageName)];

    public Namespace? NamespaceObject =>
        kind.Namespaced ? state.Find<Namespace>(Model.Meta.Namespace.KindName, "", Namespace) : null;

    /// <summary>Null if namespace selectors do not apply.</summary>
    public virtual IReadOnlyDictionary<string, string>? NamespaceLabels() =>
        kind.Namespaced ? Model.Meta.Namespace.LabelsOf(Namespace, NamespaceObject) : null;

    /// <summary>Of the new and the old object, as far as they exist and can have labels.</summary>
    public virtual IEnumerable<IReadOnlyDictionary<string, string>> ObjectLabels() => [];

    /// <summary>Replaces the object with a webhook's version of it.</summary>
    /// <param name="shown">What the webhook got.</param>
    /// <exception cref="ApiException">The result is malformed, or changes what it may not.</exception>
    public abstract void Accept(JsonObject shown, JsonObject patched, ResourceDefinition version);

    /// <summary>The <c>request</c> of an AdmissionReview.</summary>
    public async Task<JsonObject> ToJsonAsync(ResourceDefinition version, CancellationToken token)
    {
        WasReviewed = true;
        var (current, old) = await ObjectsAsync(version, token);
        var json = new JsonObject
        {
            ["uid"] = Guid.NewGuid().ToString(),
            ["kind"] = KindOf(version),
            ["resource"] = ResourceOf(version),
            ["requestKind"] = KindOf(kind),
            ["requestResource"] = ResourceOf(kind),
            ["operation"] = Operation,
            ["userInfo"] = caller.ToUserInfo(),
            ["object"] = current,
            ["oldObject"] = old,
            ["dryRun"] = DryRun,
            ["options"] = Options(),
        };
        if (Subresource.Length > 0)
            (json["subResource"], json["requestSubResource"]) = (Subresource, Subresource);
        if (Name.Length > 0)
            json["name"] = Name;
        if (Namespace.Length > 0)
            json["namespace"] = Namespace;
        return json;
    }

    public void Warn(string? warning)
    {
        if (warning is { Length: > 0 } && _warnings.Count < MaxWarnings)
            _warnings.Enqueue(
                string.Concat(warning.Take(MaxWarningLength).Select(each => char.IsControl(each) ? ' ' : each))
            );
    }

    public ApiException Forbidden(string why) => ApiException.Forbidden(kind, Name, why);

    protected abstract Task<(JsonObject? New, JsonObject? Old)> ObjectsAsync(
        ResourceDefinition version,
        CancellationToken token
    );

    protected virtual JsonObject? Options() => null;

    JsonObject KindOf(ResourceDefinition version)
    {
        var body = version.FindSubresource(Subresource);
        var parts = (body?.ApiVersion ?? version.ApiVersion).Split('/');
        return new()
        {
            ["group"] = parts.Length == 2 ? parts[0] : "",
            ["version"] = parts[^1],
            ["kind"] = body?.Kind ?? version.Kind,
        };
    }

    static JsonObject ResourceOf(ResourceDefinition version) =>
        new()
        {
            ["group"] = version.Group,
            ["version"] = version.Version,
            ["resource"] = version.Plural,
        };
}
