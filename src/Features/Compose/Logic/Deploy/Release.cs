using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Loading;
using Orchestrator.Manifests;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;
using static Orchestrator.Compose.Deploy.ReleaseDraft;

namespace Orchestrator.Compose.Deploy;

/// <summary>One version of an application, which never changes. It holds secrets, and its JSON is a stored format.</summary>
/// <param name="Manifests">What a rollback applies. It rewinds no claim, and runs no migration.</param>
public sealed record Release(DeploySettings Settings, IReadOnlyList<JsonObject> Manifests)
{
    /// <summary>Null until it is stored.</summary>
    public ReleaseSummary? Summary { get; set; }

    /// <inheritdoc cref="DeployTarget.Application"/>
    public string? Application { get; set; }

    /// <inheritdoc cref="DeployTarget.Preview"/>
    public string? Preview { get; set; }

    /// <summary>What its deploy has told the user, and the next need not repeat.</summary>
    public IReadOnlyList<string> Notes { get; set; } = [];

    /// <summary>Null if it was taken from running objects.</summary>
    public ReleaseSource? Source { get; set; }

    public ApplicationVariables Variables { get; set; } = new();

    /// <summary>By service.</summary>
    public Dictionary<string, ReleaseImage> Images { get; set; } = [];

    /// <inheritdoc cref="ServiceVariables.Of"/>
    public Dictionary<string, string[]> Uses { get; set; } = [];

    internal IEnumerable<JsonObject> Workloads =>
        Manifests.Where(each => ProjectChanges.WrittenTemplateOf(each) is not null);

    public static bool Includes(Resource resource) =>
        resource is Deployment or DaemonSet or StatefulSet or CronJob or Service or Ingress or NetworkPolicy
        && !ProjectChanges.IsOneOff(resource);

    /// <summary>Whether a ConfigMap or Secret is a copy that a deploy made for changed content.</summary>
    public static bool IsLaterVersion(Resource content) => ReleaseHandover.Version().IsMatch(content.Name);

    /// <summary>As it was last applied, by whichever command.</summary>
    public static Release Of(DeploySettings settings, IEnumerable<Resource> live) => Of(settings, Applied(live));

    /// <summary>A ConfigMap or Secret has the content that its pods read, also if it was edited since.</summary>
    public static IEnumerable<ManifestObject> Applied(IEnumerable<Resource> live) =>
        from each in live
        let applied = ProjectChanges.AppliedOf(each) as JsonObject
        where applied is not null
        let data = (each as Secret)?.Data ?? (each as ConfigMap)?.Data
        select new ManifestObject(
            new(each.Name, 0, 0),
            applied.Set(("data", data is null ? null : Json.Map(data))),
            each
        );

    /// <summary>Whether it comes from the same files, variables, images and hosts.</summary>
    public bool HasInputsOf(Release other) =>
        (Source, other.Source) is ({ } own, { } theirs)
        && own.HasContentOf(theirs)
        && !Variables.ChangesTo(other.Variables).Any()
        && Images
            .Values.Select(each => each.Reference)
            .SequenceEqual(other.Images.Values.Select(each => each.Reference))
        && RoutesOf(this).SequenceEqual(RoutesOf(other));

    static IEnumerable<string> RoutesOf(Release release) =>
        release.OfKind(Ingress.KindName).Select(each => each.ToJsonString());

    /// <summary>The manifests name no namespace, so that they hold in a copy of it too.</summary>
    public static Release Of(DeploySettings settings, IEnumerable<ManifestObject> objects)
    {
        var all = objects.ToList();
        var own = all.FindAll(each => Includes(each.Resource));
        var needs = Needs(own);
        needs.UnionWith(Logins(own));
        return new(
            settings,
            [
                .. all.Where(each => each.Resource is Secret or ConfigMap && needs.Contains(each.Resource.Key))
                    .Concat(own)
                    .Select(each => WithoutNamespace(each.Written.DeepClone().AsObject())),
            ]
        );

        static JsonObject WithoutNamespace(JsonObject json)
        {
            At(json, "metadata").Remove("namespace");
            return json;
        }
    }

    /// <summary>The Secrets with the users of routes, which have the routes' names.</summary>
    public static IEnumerable<ResourceKey> Logins(IEnumerable<ManifestObject> objects) =>
        objects
            .Select(each => each.Resource)
            .OfType<Ingress>()
            .Select(each => each.Key with { Kind = Secret.KindName });

    /// <summary>The summary with this release's hosts, claims and images.</summary>
    public ReleaseSummary Describe(ReleaseSummary summary) =>
        summary with
        {
            Hosts = [.. OfKind(Ingress.KindName).Select(ReleaseRoutes.HostOf).OfType<string>().Distinct()],
            RoutedService =
                Settings.Hosts.Count == 0
                    ? null
                    : summary.RoutedService ?? OfKind(Ingress.KindName).Select(ServiceOf).FirstOrDefault(),
            Claims = [.. ReleaseMount.All(this).Where(each => each.IsClaim).Select(each => each.Name).Distinct()],
            Images =
            [
                .. Workloads
                    .Select(each => $"{ContainerIn(each)?["image"]}")
                    .Union(Images.Values.Select(each => each.Reference)),
            ],
        };

    internal IEnumerable<JsonObject> OfKind(string kind) => Manifests.Where(each => (string?)each["kind"] == kind);

    /// <summary>What each service's process gets, and whether that is in a Secret.</summary>
    internal Dictionary<string, Dictionary<string, (string Value, bool IsPrivate)>> Environments() =>
        Workloads
            .DistinctBy(ServiceOf)
            .ToDictionary(each => ServiceOf(each) ?? "", each => EnvironmentOf(ContainerIn(each)));

    static JsonObject? ContainerIn(JsonObject workload) =>
        Items(ProjectChanges.WrittenTemplateOf(workload)?["spec"], "containers").FirstOrDefault();

    Dictionary<string, (string Value, bool IsPrivate)> EnvironmentOf(JsonObject? container)
    {
        Dictionary<string, (string, bool)> variables = [];
        var secrets = Items(container, "envFrom").Select(each => (string?)each["secretRef"]?["name"]).ToList();
        foreach (
            var (name, value) in OfKind(Secret.KindName)
                .Where(each => secrets.Contains(NameOf(each)))
                .SelectMany(each => each["data"]?.AsObject() ?? [])
        )
        {
            if (!name.StartsWith(PrivateValues.WordPrefix, StringComparison.Ordinal))
                variables[name] = (Encoding.UTF8.GetString(Convert.FromBase64String($"{value}")), true);
        }

        foreach (var variable in Items(container, "env"))
            variables[$"{variable["name"]}"] = (
                $"{variable["value"]}".Replace("$$", "$", StringComparison.Ordinal),
                false
            );
        return variables;
    }

    /// <summary>Whether these objects would replace a pod or change a route, so that there is something to go back from.</summary>
    public static bool IsChangedBy(IEnumerable<ManifestObject> wanted, IReadOnlyList<Resource> live) =>
        wanted
            .Where(each => Includes(each.Resource) && each.Resource is not (Service or NetworkPolicy))
            .Any(each =>
                live.FirstOrDefault(other => other.Key == each.Resource.Key) is not { } found
                || !JsonNode.DeepEquals(Core(ProjectChanges.AppliedOf(found)), Core(each.Written))
            );

    static JsonNode? Core(JsonNode? manifest) => ProjectChanges.WrittenTemplateOf(manifest) ?? manifest?["spec"];

    /// <summary>Whether a pod behind one of these routes is ready, or any without routes, so that there is something to keep.</summary>
    public static bool Serves(IEnumerable<ManifestObject> wanted, IReadOnlyList<Resource> live, IEnumerable<Pod> pods)
    {
        var routed = wanted
            .Select(each => each.Resource)
            .Concat(live)
            .OfType<Ingress>()
            .Select(ProjectChanges.ServiceOf)
            .ToHashSet();
        return pods.Any(pod => pod.IsReady() && (routed.Count == 0 || routed.Contains(ProjectChanges.ServiceOf(pod))));
    }

    /// <summary>
    /// The workloads that leave, and whose claims a new one takes over, as when a database is renamed. They must stop
    /// before it starts, or both would write to the same files.
    /// </summary>
    /// <param name="staying">All objects of the new release.</param>
    public static IEnumerable<Resource> Predecessors(
        IEnumerable<ManifestObject> starting,
        IEnumerable<ManifestObject> staying,
        IReadOnlyList<Resource> live
    )
    {
        var (known, kept) = (
            live.Select(each => each.Key).ToHashSet(),
            staying.Select(each => each.Resource.Key).ToHashSet()
        );
        var taken = Needs(starting.Where(each => Includes(each.Resource) && !known.Contains(each.Resource.Key)));
        return live.Where(each =>
            Includes(each)
            && !kept.Contains(each.Key)
            && ProjectChanges.PodSpecOf(each)?.Claims(each.Namespace).Any(taken.Contains) == true
        );
    }

    /// <summary>All routes but those of a service that is scaled to zero, which is meant not to respond.</summary>
    public static List<Ingress> RoutesToCheck(IEnumerable<ManifestObject> objects)
    {
        var all = objects.Select(each => each.Resource).ToList();
        var stopped = all.Where(each => each is Deployment { Spec.Replicas: 0 } or StatefulSet { Spec.Replicas: 0 })
            .Select(ProjectChanges.ServiceOf)
            .ToHashSet();
        return [.. all.OfType<Ingress>().Where(route => !stopped.Contains(ProjectChanges.ServiceOf(route)))];
    }

    /// <summary>The ConfigMaps, Secrets and claims that the pods of these objects need.</summary>
    public static HashSet<ResourceKey> Needs(IEnumerable<ManifestObject> objects) =>
        [.. objects.SelectMany(each => ProjectChanges.Needs(each.Resource))];

    /// <summary>
    /// First the jobs that others wait for, with what they depend on, and then the rest. So a failed migration stops no
    /// service, and a long one uses up no deadline.
    /// </summary>
    public static List<List<ManifestObject>> Stages(Project project, ConvertedProject converted)
    {
        List<string> first = [.. converted.Services.Where(each => each.MustComplete).Select(each => each.Name)];
        for (var i = 0; i < first.Count; i++)
            first.AddRange([.. project.DependenciesOf(first[i]).Select(each => each.Name).Except(first)]);
        HashSet<string?> labels = [null, .. first.Select(ComposeNames.LabelValue)];
        var stages = converted.Objects.ToLookup(each =>
            first.Count == 0 || labels.Contains(ProjectChanges.ServiceOf(each.Resource))
        );
        return [.. ((bool[])[true, false]).Where(stages.Contains).Select(stage => stages[stage].ToList())];
    }
}
