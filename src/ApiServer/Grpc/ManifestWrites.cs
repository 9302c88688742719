using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Decodes the objects of gRPC writes, which are manifests in JSON, into a draft.</summary>
public static class ManifestWrites
{
    const string VersionField = "metadata.resourceVersion";

    /// <summary>Merges each object with the stored one, three ways, as <c>orch apply</c> does.</summary>
    public static void Apply(Draft draft, IReadOnlyList<ReadOnlyMemory<byte>> objects)
    {
        CustomManifests.DefineKinds(draft, objects);
        HashSet<ResourceKey> named = [];
        for (var index = 0; index < objects.Count; index++)
        {
            if (Read(draft, index, objects[index]) is not var (wanted, warnings))
                continue;
            var key = wanted.Resource.Key;
            if (!named.Add(key))
            {
                draft.Problems.Add(new WriteProblem(index, "metadata.name", $"{key} appears twice in the request"));
                continue;
            }

            draft.Authorize("get", key);
            var live = draft.State.Find(key);
            if (live is not null)
                CheckVersion(draft, index, wanted.Resource, live);
            if (CustomManifests.TryApply(draft, index, wanted))
                continue;
            var step = new WriteStep(index, null) { Warnings = warnings };
            switch (Manifests.Merging.Apply.Decide(wanted, live))
            {
                case ToCreate create:
                    draft.Steps.Add(step with { Operation = new Create(create.Resource) });
                    break;
                case ToUpdate update:
                    draft.Steps.Add(step with { Operation = new Update(update.Resource) });
                    break;
                case Unchanged unchanged:
                    draft.Steps.Add(step with { Resource = unchanged.Resource });
                    break;
                case Impossible impossible:
                    draft.Problems.AddRange(
                        impossible.Problems.Select(each => new WriteProblem(index, each.Path, each.Message))
                    );
                    break;
            }
        }
    }

    /// <summary>Replaces each object whole, as <c>orch edit</c> does.</summary>
    public static void Replace(Draft draft, IReadOnlyList<ReadOnlyMemory<byte>> objects)
    {
        HashSet<ResourceKey> named = [];
        for (var index = 0; index < objects.Count; index++)
        {
            if (Put(draft, index, objects[index], isComplete: true) is not { } key)
                continue;
            draft.Authorize("get", key); // a plan shows the stored values
            if (!named.Add(key))
                draft.Problems.Add(new WriteProblem(index, "metadata.name", $"{key} appears twice in the request"));
        }
    }

    /// <summary>Creates an object or replaces it whole.</summary>
    /// <param name="isComplete">False for a client that may have dropped the fields which it does not know.</param>
    /// <returns>Its key; null if it can't be read.</returns>
    internal static ResourceKey? Put(Draft draft, int index, ReadOnlyMemory<byte> json, bool isComplete)
    {
        if (Read(draft, index, json) is not ({ Resource: var wanted } manifest, _))
            return null;
        var live = draft.State.Find(wanted.Key);
        if (live is not null || !draft.Allows("create", wanted.Key)) // the error must not tell whether it exists
            draft.Authorize("update", wanted.Key);
        if (live is not null)
            CheckVersion(draft, index, wanted, live);
        else if (wanted.Metadata.ResourceVersion is { Length: > 0 } read)
            Outdated(draft, index, $"is {read}, but {wanted.Key} was deleted; omit resourceVersion to recreate it");
        if (CustomManifests.TryPut(draft, index, manifest, isComplete))
            return wanted.Key;
        if (live is not null)
            wanted = isComplete ? HiddenNotes.Restore(wanted, live) : UndeclaredFields.CarryOver(wanted, live);
        draft.Steps.Add(
            new WriteStep(index, live is null ? new Create(WithOwnersBehavior(draft, wanted)) : new Update(wanted))
        );
        return wanted.Key;
    }

    /// <summary>A Job that is started by hand behaves like the scheduled ones of its CronJob.</summary>
    static Resource WithOwnersBehavior(Draft draft, Resource wanted) =>
        wanted is Job
        && wanted.Metadata.Controller() is { } reference
        && draft.State.Find(new ResourceKey(CronJob.KindName, wanted.Namespace, reference.Name)) is { } owner
        && owner.Metadata.Uid == reference.Uid
            ? wanted with
            {
                Metadata = wanted.Metadata with { Behavior = owner.Metadata.Behavior },
            }
            : wanted;

    static (ManifestObject Object, IReadOnlyList<string> Warnings)? Read(
        Draft draft,
        int index,
        ReadOnlyMemory<byte> json
    )
    {
        var set = ManifestReader.ReadJson("request", json, registry: draft.Registry);
        draft.Problems.AddRange(set.Problems.Select(problem => new WriteProblem(index, problem.Path, problem.Message)));
        return set.Objects is [var first, ..]
            ? (first, [.. set.Warnings.Select(warning => $"{warning.Path}: {warning.Message}")])
            : null;
    }

    // An object from kubectl has the Kubernetes API's form of the version.
    static void CheckVersion(Draft draft, int index, Resource wanted, Resource live)
    {
        var present = live.Metadata.ResourceVersion;
        if (
            wanted.Metadata.ResourceVersion is { Length: > 0 } read
            && read != present
            && read != Documents.ResourceVersion.Of(live).ToString()
        )
            Outdated(
                draft,
                index,
                $"is {read}, but {wanted.Key} was modified and is now at {present}; get the latest version, or omit resourceVersion to overwrite it"
            );
    }

    static void Outdated(Draft draft, int index, string message) =>
        draft.Problems.Add(new WriteProblem(index, VersionField, message, ProblemKind.Outdated));
}
