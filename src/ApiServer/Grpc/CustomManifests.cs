using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Writers;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Decodes the custom resources of gRPC writes, by the same code as those of the Kubernetes API.</summary>
static class CustomManifests
{
    /// <summary>Lets the objects of an apply use the kinds that it defines.</summary>
    public static void DefineKinds(Draft draft, IEnumerable<ReadOnlyMemory<byte>> objects)
    {
        var manifests = objects
            .Where(json => json.Span.IndexOf("\"CustomResourceDefinition\""u8) >= 0)
            .SelectMany(json => ManifestReader.ReadJson("request", json).Objects.Take(1))
            .Where(each => each.Resource.Key.Kind == Crds.StorageName);
        List<Resource> pending = [];
        foreach (var manifest in CustomRegistry.IsEnabled(draft.State) ? manifests : [])
        {
            var (verb, crd) = Apply.Decide(manifest, draft.State.Find(manifest.Resource.Key)) switch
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

    /// <returns>False if it is no custom resource.</returns>
    public static bool TryApply(Draft draft, int index, ManifestObject manifest) =>
        TryWrite(draft, index, manifest, (codec, live) =>
            Apply.MergeCustom(manifest.Written, live is null ? null : codec.Present(live))
        );

    /// <param name="isComplete">False for a client that may have dropped the fields which it does not know.</param>
    /// <returns>False if it is no custom resource.</returns>
    public static bool TryPut(Draft draft, int index, ManifestObject manifest, bool isComplete) =>
        TryWrite(draft, index, manifest, (codec, live) =>
        {
            if (isComplete || live is null or Unstructured)
                return manifest.Written;
            if (SourceForm.IsIn(live))
                throw ApiException.BadRequest(
                    $"{live.Key} has fields that this client would drop; upgrade it, or use kubectl"
                );
            var sent = codec.Store(manifest.Written, null);
            return codec.Present(
                UndeclaredFields.CarryOver(
                    sent with
                    {
                        Metadata = sent.Metadata with { Finalizers = live.Metadata.Finalizers },
                    },
                    live
                )
            );
        });

    static bool TryWrite(
        Draft draft,
        int index,
        ManifestObject manifest,
        Func<ObjectCodec, Resource?, JsonObject> wanted
    )
    {
        var key = manifest.Resource.Key;
        var live = draft.State.Find(key);
        if (
            draft.Registry.FindFor(manifest.Resource) is not { } kind
            || (kind.Custom is null && !SourceForm.IsIn(live))
        )
            return false;
        try
        {
            List<string> unknown = [];
            var document = ObjectDecoder.Decode(
                wanted(new ObjectCodec(draft.Registry, kind), live),
                kind.Schema,
                unknown
            );
            draft.Problems.AddRange(unknown.Select(path => new WriteProblem(index, path, "unknown field")));
            document["metadata"]?["resourceVersion"] = live?.Metadata.ResourceVersion; // the caller has checked the manifest's
            var writer = new DocumentWriter(
                draft,
                new WriteTarget(kind, key.Namespace, key.Name, SystemFields.OrchManager)
            );
            if (live is null)
                writer.Create(document);
            else
                writer.Replace(document);
            var step = draft.Steps[^1];
            draft.Steps[^1] = step with
            {
                Index = index,
                Warnings = [.. step.Warnings, .. (kind.Custom?.Warnings ?? []).Select(each => $"apiVersion: {each}")],
            };
        }
        catch (Exception wrong) when (wrong is ApiException { Code: 400 or 422 } or JsonException)
        {
            draft.Problems.Add(new WriteProblem(index, "", wrong.Message));
        }

        return true;
    }
}
