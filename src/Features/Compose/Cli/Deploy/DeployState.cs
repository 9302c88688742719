using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Deploy;
using Orchestrator.Manifests;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>An application's settings and the list of its releases, in a ConfigMap. It holds no secret.</summary>
/// <param name="Run">Identifies the last run that changed something.</param>
sealed record DeployState(DeploySettings Settings, string Run, bool IsFinished)
{
    /// <summary>Failed ones are counted apart, so that they push out none that worked.</summary>
    public const int KeptReleases = 10,
        KeptFailures = 3;

    const string StateKey = "state.json",
        PreviousKey = "previous.json.gz";

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<ReleaseSummary> Releases { get; set; } = [];

    /// <summary>The release whose objects are applied; null if they are of no numbered release.</summary>
    public int? Current { get; set; }

    /// <summary>While a run is not finished: the release that it replaces.</summary>
    public int? Replaced { get; set; }

    /// <summary>The one earlier release that 0.4 kept, until the next run gives it a number.</summary>
    [JsonIgnore]
    public Release? Previous { get; init; }

    [JsonIgnore]
    public ReleaseSummary? CurrentSummary => Releases.FirstOrDefault(each => each.Number == Current);

    /// <summary>Those beyond the limits.</summary>
    [JsonIgnore]
    public IEnumerable<ReleaseSummary> Expired =>
        Releases
            .GroupBy(each => each.Status == ReleaseStatus.Failed)
            .SelectMany(same => same.SkipLast(same.Key ? KeptFailures : KeptReleases))
            .Where(each => each.Number != Current);

    /// <returns>Null before the first deploy.</returns>
    public static async Task<DeployState?> ReadAsync(ProjectObjects objects, CancellationToken token) =>
        await objects.FindAsync(
            new(ConfigMap.KindName, objects.Namespace, ComposeNames.DeployStateOf(objects.Project)),
            token
        )
            is ConfigMap map
            ? Of(map)
            : null;

    /// <summary>The names of a namespace's applications.</summary>
    public static async Task<List<string>> ProjectsAsync(
        ClusterConnection cluster,
        string @namespace,
        CancellationToken token
    ) =>
        [
            .. from map in await new Query(@namespace, ComposeNames.ProjectLabel).FindAsync(
                cluster,
                new(KnownKinds.Of(ConfigMap.KindName), null),
                token
            )
            let name = map.Metadata.Labels[ComposeNames.ProjectLabel]
            where map.Name == ComposeNames.DeployStateOf(name)
            select name,
        ];

    /// <exception cref="CliException">It is damaged.</exception>
    public static DeployState Of(ConfigMap map)
    {
        try
        {
            var state = JsonSerializer.Deserialize(
                map.Data.GetValueOrDefault(StateKey, ""),
                DeployJson.Default.DeployState
            );
            return (state ?? throw new JsonException("it is null")) with
            {
                Previous = map.BinaryData.TryGetValue(PreviousKey, out var packed)
                    ? ReleaseSecrets.Unpack(Convert.FromBase64String(packed))
                    : null,
            };
        }
        catch (Exception damaged) when (ReleaseSecrets.IsDamage(damaged))
        {
            throw new CliException(
                $"configmap/{map.Name} is damaged: {damaged.Message}; delete it and deploy again, which keeps the releases and variables"
            );
        }
    }

    /// <summary>The state once the run has ended.</summary>
    /// <param name="status">Of the release that was being deployed.</param>
    public DeployState Finished(ReleaseStatus status) =>
        this with
        {
            IsFinished = true,
            Replaced = null,
            Releases =
            [
                .. Releases.Select(each =>
                    each.Status == ReleaseStatus.Deploying ? each with { Status = status } : each
                ),
            ],
        };

    public ManifestObject ToManifest(string project, string @namespace)
    {
        var name = ComposeNames.DeployStateOf(project);
        JsonObject json = new() { ["apiVersion"] = "v1", ["kind"] = ConfigMap.KindName };
        (json.At("metadata")["name"], json.At("metadata")["namespace"]) = (name, @namespace);
        json.At("metadata", "labels")[ComposeNames.ProjectLabel] = ComposeNames.LabelValue(project);
        json.At("data")[StateKey] = JsonSerializer.Serialize(this, DeployJson.Default.DeployState);
        json.At("data")[ReleaseImages.Key] = string.Join(
            '\n',
            Releases.Reverse().SelectMany(each => each.Images).Distinct()
        );
        if (Settings.HasNoSite)
            json.At("data")[ProjectChanges.NoSiteKey] = "true";
        if (Previous is not null)
            json.At("binaryData")[PreviousKey] = Convert.ToBase64String(ReleaseSecrets.Pack(Previous));
        return new(
            new($"configmap {name}", 0, 0),
            json,
            new ConfigMap
            {
                Metadata = new() { Name = name, Namespace = @namespace },
            }
        );
    }
}

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(DeployState))]
[JsonSerializable(typeof(Release))]
sealed partial class DeployJson : JsonSerializerContext;
