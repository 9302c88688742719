using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Commands.Applications.Rollouts;

/// <param name="Cause">What its maker said of it, or null.</param>
/// <param name="HasCurrentConfig">Whether it reads ConfigMaps or Secrets, and their values are still those that it began with.</param>
sealed record Revision(long Number, string? Cause, PodTemplate Template, bool HasCurrentConfig, ResourceKey Key);

/// <summary>Anything that makes pods of a template and keeps its revisions.</summary>
sealed record Workload(Resource Resource)
{
    /// <summary>Labels and notes that are put onto a template when a revision is made of it.</summary>
    const string HashLabel = "pod-template-hash";

    public PodTemplate Template => Resource switch
    {
        Deployment deployment => deployment.Spec.Template,
        StatefulSet set => set.Spec.Template,
        DaemonSet set => set.Spec.Template,
        _ => throw Refused(Resource.Kind),
    };

    /// <exception cref="CliException">An object of another kind, or none, is named.</exception>
    public static IReadOnlyList<Target> Targets(IReadOnlyList<string> words)
    {
        var targets = Target.Read(words is [var only] && !only.Contains('/') && !IsRecordKind(only) ? [$"deployment/{only}"] : words);
        foreach (var target in targets)
        {
            if (target.Kind.StorageName is not (Deployment.KindName or StatefulSet.KindName or DaemonSet.KindName)) throw Refused(target.Kind.StorageName);
            if (target.Name is null) throw new CliException($"name the {target.Kind.Singular}, such as {target.Kind.Singular}/web");
        }

        return targets;
    }

    // A deployment may be called "events" or "lease", which were no kinds in earlier releases.
    static bool IsRecordKind(string word) => KnownKinds.Named(word) is { } kind && !word.Contains('.') && Model.Kinds.Find(kind.StorageName) is not null;

    /// <summary>The workload and its revisions, oldest first.</summary>
    public static async Task<(Workload Present, IReadOnlyList<Revision> Revisions)> ReadAsync(ClusterConnection cluster, Target target, string @namespace, CancellationToken token)
    {
        var get = new GetRequest { Kind = target.Kind.StorageName, Namespace = @namespace, Name = target.Name! }; // targets have names
        var present = (await cluster.AskAsync(client => client.GetAsync(get, cancellationToken: token).ResponseAsync)).ToResource();
        var kept = KnownKinds.Of(present is Deployment ? ReplicaSet.KindName : ControllerRevision.KindName);
        var revisions = (await new Query(@namespace, "").FindAsync(cluster, new Target(kept, null), token))
            .Where(each => each.Metadata.Controller()?.Uid == present.Metadata.Uid)
            .Select(Of)
            .OrderBy(each => each.Number);
        return (new Workload(present), [.. revisions]);

        static Revision Of(Resource kept)
        {
            var cause = kept.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.ChangeCause);
            var (number, template) = kept switch
            {
                ReplicaSet set => (RolloutAnnotations.RevisionOf(set), set.Spec.Template),
                ControllerRevision revision => (revision.Revision, revision.Data.Spec.Template),
                _ => throw new System.Diagnostics.UnreachableException($"{kept.Kind} is no revision"),
            };
            return new Revision(number, cause, WithoutHash(template), kept.Metadata.Annotations.ContainsKey(RolloutAnnotations.ConfigDigest), kept.Key);
        }
    }

    public void Restart(JsonObject json, DateTimeOffset now)
    {
        RejectIfPaused();
        json.At("spec", "template", "metadata", "annotations")[RolloutAnnotations.RestartedAt] = now.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
    }

    public void GoBack(JsonObject json, Revision revision)
    {
        RejectIfPaused();
        json.At("spec")["template"] = JsonNode.Parse(Model.ModelJson.Encode(revision.Template));
    }

    public void Pause(JsonObject json, bool paused)
    {
        if (Resource is not Deployment deployment) throw new CliException($"a {Resource.Kind.ToLowerInvariant()} can't be paused; only deployments can");
        if (deployment.Spec.Paused == paused) throw new CliException($"deployment/{Resource.Name} is {(paused ? "paused already" : "not paused")}");
        json.At("spec").SetFlag("paused", paused);
    }

    void RejectIfPaused()
    {
        if (Resource is Deployment { Spec.Paused: true }) throw new CliException($"deployment/{Resource.Name} is paused; run `orch rollout resume` first");
    }

    static PodTemplate WithoutHash(PodTemplate template) =>
        template with
        {
            Metadata = template.Metadata with
            {
                Labels = template.Metadata.Labels.Where(each => each.Key != HashLabel).ToDictionary(),
                Annotations = template.Metadata.Annotations.Where(each => each.Key != RolloutAnnotations.Content).ToDictionary(),
            },
        };

    static CliException Refused(string kind) => new($"a {kind.ToLowerInvariant()} has no rollouts; only deployments, statefulsets and daemonsets do");
}
