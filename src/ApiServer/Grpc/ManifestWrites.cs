using System.Text.Json;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Writers;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Reads and authorizes the objects of gRPC writes, and hands each to a <see cref="DocumentWriter"/>.</summary>
public static class ManifestWrites
{
    /// <summary>Merges each object with the stored one, three ways, as <c>orch apply</c> does.</summary>
    /// <param name="takes">By index; null for all.</param>
    public static void Apply(Draft draft, IReadOnlyList<ReadOnlyMemory<byte>> objects, Func<int, bool>? takes = null)
    {
        DefineKinds(draft, objects);
        HashSet<ResourceKey> named = [];
        for (var index = 0; index < objects.Count; index++)
        {
            if (takes?.Invoke(index) == false || Read(draft, index, objects[index]) is not var (wanted, warnings))
                continue;
            var key = wanted.Resource.Key;
            if (!named.Add(key))
            {
                draft.Problems.Add(new WriteProblem(index, "metadata.name", $"{key} appears twice in the request"));
                continue;
            }

            draft.Authorize("get", key);
            Write(draft, index, wanted.Resource, writer => writer.ApplyManifest(wanted, warnings));
        }
    }

    /// <summary>Replaces each object whole, as <c>orch edit</c> does.</summary>
    public static void Replace(Draft draft, IReadOnlyList<ReadOnlyMemory<byte>> objects)
    {
        HashSet<ResourceKey> named = [];
        for (var index = 0; index < objects.Count; index++)
        {
            if (Put(draft, index, objects[index]) is not { } key)
                continue;
            draft.Authorize("get", key); // a plan shows the stored values
            if (!named.Add(key))
                draft.Problems.Add(new WriteProblem(index, "metadata.name", $"{key} appears twice in the request"));
        }
    }

    /// <summary>Creates an object or replaces it whole.</summary>
    /// <returns>Its key; null if it can't be read.</returns>
    internal static ResourceKey? Put(Draft draft, int index, ReadOnlyMemory<byte> json)
    {
        if (Read(draft, index, json) is not ({ Resource: var wanted } manifest, _))
            return null;
        var live = draft.State.Find(wanted.Key);
        if (live is not null || !draft.Allows("create", wanted.Key)) // the error must not tell whether it exists
            draft.Authorize("update", wanted.Key);
        Write(draft, index, wanted, writer => writer.PutManifest(manifest));
        return wanted.Key;
    }

    /// <summary>Goes on after an invalid object, so that the response has the problems of all.</summary>
    static void Write(Draft draft, int index, Resource wanted, Action<DocumentWriter> write)
    {
        var kind = draft.Registry.FindFor(wanted)!; // it was read as one of the registry's kinds
        var target = new WriteTarget(kind, wanted.Namespace, wanted.Name, SystemFields.OrchManager);
        try
        {
            write(new DocumentWriter(draft, target) { Index = index });
        }
        catch (Exception wrong) when (wrong is ApiException { Code: 400 or 422 } or JsonException)
        {
            draft.Problems.Add(new WriteProblem(index, "", wrong.Message));
        }
    }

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

    /// <summary>Lets the objects of an apply use the kinds that it defines.</summary>
    static void DefineKinds(Draft draft, IEnumerable<ReadOnlyMemory<byte>> objects)
    {
        var manifests = objects
            .Where(json => json.Span.IndexOf("\"CustomResourceDefinition\""u8) >= 0)
            .SelectMany(json => ManifestReader.ReadJson("request", json).Objects.Take(1))
            .Where(each => each.Resource.Key.Kind == Crds.StorageName);
        List<Resource> pending = [];
        foreach (var manifest in manifests)
        {
            var (verb, crd) = Manifests.Merging.Apply.Decide(manifest, draft.State.Find(manifest.Resource.Key)) switch
            {
                ToCreate create => ("create", create.Resource),
                ToUpdate update => ("update", update.Resource),
                _ => ("", null),
            };
            if (crd is null)
                continue;

            // Now, because decoding the other objects may already call the webhook that it names.
            draft.Authorize(verb, crd.Key);
            pending.Add(crd);
        }

        if (pending.Count > 0)
            draft.Registry = draft.Registry.WithCrds(
                pending.UnionBy(draft.State.All<Resource>(Crds.StorageName), each => each.Name)
            );
    }
}
