using Orchestrator.Compose.Files;
using Orchestrator.Compose.Loading;
using Orchestrator.Model.Meta;

namespace Orchestrator.Compose.Conversion;

/// <summary>What all parts of one conversion share.</summary>
sealed class ProjectScope
{
    public ProjectScope(Project project, ConversionTarget target)
    {
        (Project, Target, Name) = (project, target, project.Name ?? "");
        Root = new(project.Root, project.Root?.Place ?? default, "", "", [], project.Diagnostics);
        Manifests = new(Name, target.Namespace);
        // Those that are not selected count too, so that a service is the same whatever runs beside it.
        var all = Root["services"].Entries;
        var awaited = all.SelectMany(each => each["depends_on"].Entries)
            .ToLookup(each => each.Name, each => each["condition"].Text);
        Services = all.ToDictionary(each => each.Name, each => new ServiceShape(each, [.. awaited[each.Name]]));
        Links = all.SelectMany(each => each["links"].Texts)
            .Select(link => link.Split(':'))
            .ToLookup(parts => parts[0], parts => parts[^1]);
    }

    public Project Project { get; }

    public ConversionTarget Target { get; }

    public string Name { get; }

    public Setting Root { get; }

    public ManifestList Manifests { get; }

    public IReadOnlyDictionary<string, ServiceShape> Services { get; }

    /// <summary>The aliases that <c>links</c> give each service.</summary>
    public ILookup<string, string> Links { get; }

    public IEnumerable<ServiceShape> Selected => Project.Selected.Select(name => Services[name]);

    public TraefikLabels Traefik => field ??= new(Services.Values);

    public ProjectFiles Files => Project.Files;

    /// <summary>Bytes of mounted files that are in ConfigMaps so far.</summary>
    public long InlineBytes { get; set; }

    public KeyValuePair<string, string> ProjectLabel => new(ComposeNames.ProjectLabel, ComposeNames.LabelValue(Name));

    /// <summary>False while <c>up</c> has yet to read the images, so that it warns of nothing that they may provide.</summary>
    public bool IsFinal => Target.Cluster is null || Target.ImageSettings is not null;

    public ImageSettings? ImageOf(ServiceShape service) => Target.ImageSettings?.GetValueOrDefault(service.Name);

    /// <summary>The file's health check, or else the image's; empty without one.</summary>
    public IReadOnlyList<string> HealthTestOf(ServiceShape service) =>
        service.Source["healthcheck"] is var check && service.HasHealthCheck ? check["test"].Texts
        : check["disable"].IsTrue || check["test"].Texts.Count > 0 ? []
        : ImageOf(service)?.Test ?? [];

    /// <summary>The labels that select the pods of a service.</summary>
    public KeyValuePair<string, string>[] LabelsOf(ServiceShape service) =>
        [ProjectLabel, new(ComposeNames.ServiceLabel, ComposeNames.LabelValue(service.Name))];

    public HashSet<ResourceKey> ExternalKeys() =>
        [
            .. from section in ((string Key, string Kind)[])
                [("volumes", "PersistentVolumeClaim"), ("secrets", "Secret"), ("configs", "ConfigMap")]
            from resource in Root[section.Key].Entries
            where resource["external"].IsTrue
            select new ResourceKey(section.Kind, Target.Namespace, ObjectNameOf(resource)),
        ];

    /// <summary>Of a volume, secret or config. The namespace stands for the project, so its prefix is left out.</summary>
    public string ObjectNameOf(Setting resource) =>
        ComposeNames.ObjectName(
            resource["name"].Text is { } name && name != $"{Name}_{resource.Name}" ? name : resource.Name
        );
}
