using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Expressions;
using Orchestrator.ApiServer.Webhooks;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiServer.Aggregation;

/// <summary>A stored APIService. It may predate validation.</summary>
sealed class ApiService
{
    public const string KindName = "APIService.apiregistration.k8s.io";

    static readonly ConditionalWeakTable<Resource, ApiService> Parsed = [];

    ApiService(Unstructured stored)
    {
        var spec = stored.Field("spec") is { ValueKind: JsonValueKind.Object } json ? JsonObject.Create(json) : null;
        (Stored, Group, Version) = (stored, $"{spec?["group"]}", $"{spec?["version"]}");
        (GroupPriority, VersionPriority) = (
            (int?)spec?["groupPriorityMinimum"] ?? 0,
            (int?)spec?["versionPriority"] ?? 0
        );
        Client = ClientConfig.Parse(spec) with { SkipsVerification = (bool?)spec?["insecureSkipTLSVerify"] == true };
        Available = stored
            .Field("status")
            ?.Deserialize(AggregationJson.Default.Status)
            ?.Conditions?.FirstOrDefault(each => each?.Type == nameof(Available));
        Problems = [.. Check()];
    }

    public Unstructured Stored { get; }
    public string Group { get; }
    public string Version { get; }
    public int GroupPriority { get; }
    public int VersionPriority { get; }
    public ClientConfig Client { get; }
    public Availability? Available { get; }
    public IReadOnlyList<(string Path, ErrorMessage Message)> Problems { get; }

    public string ApiVersion => $"{Group}/{Version}";

    public bool IsAvailable => Available?.Status == "True";

    public static ApiService Of(Resource stored) => Parsed.GetValue(stored, each => new ApiService((Unstructured)each));

    public static IEnumerable<ApiService> All(ClusterState state) => state.All<Resource>(KindName).Select(Of);

    /// <summary>Those whose requests go to an extension server.</summary>
    public static IEnumerable<ApiService> Remote(ClusterState state) =>
        All(state).Where(each => each is { Client.Service: not null, Problems: [] });

    public Unstructured With(Availability condition) =>
        Stored with
        {
            OtherFields = new(Stored.OtherFields ?? [])
            {
                ["status"] = JsonSerializer.SerializeToElement(new Status([condition]), AggregationJson.Default.Status),
            },
        };

    IEnumerable<(string, ErrorMessage)> Check()
    {
        if (Stored.Name != $"{Version}.{Group}")
            yield return (
                "metadata.name",
                $"must be spec.version and spec.group, joined by a dot: \"{Version}.{Group}\""
            );
        if (!NamedFormats.IsSubdomain(Group))
            yield return (
                "spec.group",
                Group.Length == 0 ? ErrorMessage.Required : "must be a lowercase DNS subdomain"
            );
        if (!NamedFormats.IsDns1035Label(Version))
            yield return ("spec.version", "must be a lowercase DNS label that starts with a letter");
        if (GroupPriority is < 1 or > 20_000)
            yield return ("spec.groupPriorityMinimum", "must be from 1 to 20000");
        if (VersionPriority is < 1 or > 1000)
            yield return ("spec.versionPriority", "must be from 1 to 1000");
        if (Client is { SkipsVerification: true } and ({ Service: null } or { CaBundle.Length: > 0 }))
            yield return ("spec.insecureSkipTLSVerify", "needs a service, and excludes a caBundle");
        if (Client is { Service: null, CaBundle.Length: > 0 })
            yield return ("spec.caBundle", "needs a service");
        // Controllers and authorization read these from the store, and an APIService could hide itself.
        if (
            Client.Service is not null
            && BuiltInResources.Registry.All.Any(each => each.IsBuiltIn && each.ApiVersion == ApiVersion)
        )
            yield return ("spec.service", $"Forbidden: the built-in API {ApiVersion} cannot be replaced");
        foreach (var problem in Client.Service?.Check("spec.service") ?? [])
            yield return problem;
    }

    internal sealed record Status(Availability?[]? Conditions);
}

sealed record Availability(
    string? Status,
    string? Reason,
    string? Message,
    string? LastTransitionTime = null,
    string? Type = "Available"
);
