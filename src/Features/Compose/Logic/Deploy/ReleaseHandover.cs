using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;
using static Orchestrator.Compose.Deploy.ReleaseDraft;

namespace Orchestrator.Compose.Deploy;

/// <summary>Keeps a new release from changing anything under the pods that serve: their ports, scale and configuration.</summary>
static partial class ReleaseHandover
{
    public static JsonObject? BackendPort(int port) => Json.Object(("name", $"tcp-{port}"), ("port", port));

    /// <param name="live">The project's objects and pods.</param>
    public static void KeepPorts(ReleaseDraft draft, IReadOnlyList<Resource> live)
    {
        var running = live.OfType<Pod>()
            .Where(pod => !pod.IsTerminal() && !pod.IsBeingDeleted())
            .ToLookup(ProjectChanges.ServiceOf);
        foreach (var workload in draft.Workloads.DistinctBy(ServiceOf))
        {
            var label = ServiceOf(workload);
            var old = running[label].Select(pod => pod.Spec.Containers[0].Ports).ToList();
            foreach (var service in draft.Of(label, Service.KindName).Select(each => At(each, "spec")))
            {
                var ports = Items(service, "ports").ToList();
                // Pods of `compose up` have no names for their ports.
                foreach (
                    var port in ports.Where(each =>
                        (string?)each["name"] is ['h', ..] name
                        && $"{each["targetPort"]}" == name
                        && old.Exists(own => own.All(other => other.Name != name))
                    )
                )
                    port["targetPort"] = Items(ContainerOf(workload), "ports")
                        .First(each => $"{each["name"]}" == $"{port["name"]}")["containerPort"]
                        ?.DeepClone();
                if (
                    ports.Count > 0
                    && ports.TrueForAll(each => JsonNode.DeepEquals(each, BackendPort((int?)each["port"] ?? 0)))
                )
                    service["ports"] = Json.List(
                        ports
                            .Select(each => (int?)each["port"] ?? 0)
                            .Union(
                                old.SelectMany(own => own)
                                    .Where(each => each.Protocol == PortProtocol.TCP)
                                    .Select(each => each.Port)
                            )
                            .Order()
                            .Select(BackendPort)
                    );
            }

            foreach (var policy in draft.Of(label, NetworkPolicy.KindName))
            {
                if ((string?)policy["metadata"]?["annotations"]?[RoutedPorts.Annotation] is not { } routed)
                    continue;
                var serving = old.SelectMany(own => own)
                    .Where(each => each.Name is not null)
                    .Select(each => $"{each.Port}");
                AnnotationsOf(policy)[RoutedPorts.Annotation] = string.Join(',', routed.Split(',').Union(serving));
            }
        }
    }

    /// <summary>What a user or an autoscaler has set stays, until the file's own number changes.</summary>
    /// <param name="live">The project's objects.</param>
    /// <returns>A note for each workload that departs from the file.</returns>
    public static List<string> KeepScale(ReleaseDraft draft, IReadOnlyList<Resource> live)
    {
        List<string> notes = [];
        foreach (var workload in draft.OfKind(Deployment.KindName).Concat(draft.OfKind(StatefulSet.KindName)))
        {
            var (written, running) = (
                FileReplicasOf(workload),
                live.FirstOrDefault(each => each.Kind == $"{workload["kind"]}" && each.Name == NameOf(workload))
            );
            var set = (running as Deployment)?.Spec.Replicas ?? (running as StatefulSet)?.Spec.Replicas;
            var replicas =
                running is not null && FileReplicasOf(ProjectChanges.AppliedOf(running)) == written
                    ? set ?? written
                    : written;
            At(workload, "spec")["replicas"] = replicas;
            workload["metadata"]?["annotations"]?.AsObject().Remove(ReleaseAnnotations.FileReplicas);
            if (replicas == written)
                continue;
            AnnotationsOf(workload)[ReleaseAnnotations.FileReplicas] = $"{written}";
            notes.Add($"{NameOf(workload)} stays scaled to {replicas}; the file has {written}");
        }

        return notes;

        static int FileReplicasOf(JsonNode? manifest) =>
            int.TryParse($"{manifest?["metadata"]?["annotations"]?[ReleaseAnnotations.FileReplicas]}", out var count)
                ? count
                : (int?)manifest?["spec"]?["replicas"] ?? 1;
    }

    /// <summary>
    /// A service without <c>restart</c> may be a task that ends. Its successor would never be available, so a rolling
    /// update would wait without end, and nothing is lost by removing the exited pod first.
    /// </summary>
    /// <param name="live">The project's objects and pods.</param>
    public static void ReplaceExited(ReleaseDraft draft, IReadOnlyList<Resource> live)
    {
        var pods = live.OfType<Pod>().Where(pod => !pod.IsBeingDeleted()).ToLookup(ProjectChanges.ServiceOf);
        foreach (var workload in draft.OfKind(Deployment.KindName))
        {
            var own = pods[ServiceOf(workload)].ToList();
            if (
                own.Count > 0
                && own.TrueForAll(pod => pod.IsStoppedOnPurpose() && !pod.IsStopRequested())
                && workload["metadata"]?["annotations"]?[Canary.Annotation] is null
            )
                At(workload, "spec")["strategy"] = Json.Object(("type", "Recreate"));
        }
    }

    /// <summary>
    /// New content gets a new name, such as <c>web.env.v2</c>. The old pods then restart with what they had, and a
    /// rollback by the cluster brings back Secrets too.
    /// </summary>
    public static void KeepConfiguration(ReleaseDraft draft, IReadOnlyList<Resource> live)
    {
        var references = draft
            .Workloads.SelectMany(ReferencesOf)
            .ToLookup(each => (each.Kind, Name: $"{each.Holder[each.Field]}"));
        var versions = live.Where(each => each is Secret or ConfigMap)
            .ToLookup(each => (each.Kind, Version().Replace(each.Name, "")));
        foreach (var json in draft.OfKind(Secret.KindName).Concat(draft.OfKind(ConfigMap.KindName)))
        {
            // A stored release has the name that was free at its time.
            var written = (Kind: $"{json["kind"]}", Name: NameOf(json));
            var key = written with { Name = Version().Replace(written.Name, "") };
            if (!references.Contains(written))
                continue;
            var name = versions[key].FirstOrDefault(each => HasContent(each, json))?.Name
                ?? Enumerable
                    .Range(1, int.MaxValue)
                    .Select(number => number == 1 ? key.Name : $"{key.Name}.v{number}")
                    .First(free => versions[key].All(each => each.Name != free));
            At(json, "metadata")["name"] = name;
            foreach (var (_, holder, field) in references[written])
                holder[field] = name;
        }

        foreach (var job in draft.OfKind(Job.KindName))
            AnnotationsOf(job)[ComposeNames.SpecHashAnnotation] = ComposeNames.Hash(At(job, "spec").ToJsonString(), 16);
    }

    static bool HasContent(Resource live, JsonObject wanted) =>
        live is ConfigMap map
            ? Same(map.Data, wanted["data"]) && Same(map.BinaryData, wanted["binaryData"])
            : Same(((Secret)live).Data, wanted["data"]);

    static bool Same(IReadOnlyDictionary<string, string> live, JsonNode? wanted) =>
        live.Count == (wanted?.AsObject().Count ?? 0) && live.All(each => (string?)wanted?[each.Key] == each.Value);

    static IEnumerable<(string Kind, JsonObject Holder, string Field)> ReferencesOf(JsonObject workload) =>
        from source in Items(ContainerOf(workload), "envFrom").Concat(Items(PodSpecOf(workload), "volumes"))
        from place in ((string Key, string Kind, string Field)[])
            [
                ("secretRef", Secret.KindName, "name"),
                ("secret", Secret.KindName, "secretName"),
                ("configMap", ConfigMap.KindName, "name"),
            ]
        let holder = source[place.Key] as JsonObject
        where holder is not null
        select (place.Kind, holder, place.Field);

    [GeneratedRegex(@"\.v[0-9]+\z")]
    public static partial Regex Version();
}
