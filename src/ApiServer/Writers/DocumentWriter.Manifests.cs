using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using ManifestApply = Orchestrator.Manifests.Merging.Apply;

namespace Orchestrator.ApiServer.Writers;

/// <summary>
/// The writes of gRPC clients. They see a built-in kind as it is stored, so it is neither converted nor given
/// upstream's defaults, which would change template hashes. A custom resource has one form for all clients.
/// </summary>
public sealed partial class DocumentWriter
{
    /// <summary>Of the object, in a request of many.</summary>
    internal int Index { get; init; }

    /// <summary>Creates the object, or patches it with what has changed since the last applied manifest.</summary>
    /// <param name="warnings">Those of reading the manifest.</param>
    internal void ApplyManifest(ManifestObject manifest, IReadOnlyList<string> warnings)
    {
        var live = draft.State.Find(target.Key);
        if (live is not null)
            CheckVersion(live, manifest);
        if (IsCustom(live))
        {
            WriteCustom(live, ManifestApply.MergeCustom(manifest.Written, live is null ? null : _codec.Present(live)));
            return;
        }

        Operation? operation = ManifestApply.Decide(manifest, live) switch
        {
            ToCreate create => new Create(create.Resource),
            ToUpdate update => new Update(update.Resource),
            _ => null,
        };
        draft.Steps.Add(new WriteStep(Index, operation) { Resource = live, Warnings = warnings });
    }

    /// <summary>Creates the object or replaces it whole.</summary>
    internal void PutManifest(ManifestObject manifest)
    {
        var live = draft.State.Find(target.Key);
        CheckVersion(live, manifest);
        if (IsCustom(live))
            WriteCustom(live, manifest.Written);
        else if (live is null)
            draft.Steps.Add(new(Index, new Create(manifest.Resource)));
        else
            draft.Steps.Add(new(Index, new Update(HiddenFields.Restore(manifest.Resource, live))));
    }

    bool IsCustom(Resource? live) => Kind.Custom is not null || SourceForm.IsIn(live); // the latter has outlived its CRD

    void WriteCustom(Resource? live, JsonObject wanted)
    {
        List<string> unknown = [];
        var document = ObjectDecoder.Decode(wanted, Kind.Schema, unknown);
        draft.Problems.AddRange(unknown.Select(path => new WriteProblem(Index, path, "unknown field")));
        document["metadata"]?["resourceVersion"] = live?.Metadata.ResourceVersion; // the manifest's has been checked
        _decoder.Warnings.AddRange((Kind.Custom?.Warnings ?? []).Select(each => $"apiVersion: {each}"));
        if (live is null)
            Create(document);
        else
            Replace(document);
    }

    void CheckVersion(Resource? live, ManifestObject manifest)
    {
        var present = live?.Metadata.ResourceVersion;
        if (manifest.Resource.Metadata.ResourceVersion is not { Length: > 0 } read || read == present)
            return;
        if (live is not null && read == ResourceVersion.Of(live).ToString())
            return; // the object comes from kubectl
        var why = live is null
            ? "was deleted; omit resourceVersion to recreate it"
            : $"was modified and is now at {present}; get the latest version, or omit resourceVersion to overwrite it";
        draft.Problems.Add(
            new(Index, "metadata.resourceVersion", $"is {read}, but {target.Key} {why}", ProblemKind.Outdated)
        );
    }
}
