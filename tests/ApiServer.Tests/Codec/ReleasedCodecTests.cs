using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Codec;

/// <summary>
/// Holds the codec against the assemblies of the last release, which test.sh builds. One changed byte of a template
/// would restart its pods on an upgrade.
/// </summary>
[Trait("Run", "upgrade")]
public sealed class ReleasedCodecTests
{
    static readonly LoadedCodec Current = new(AppContext.BaseDirectory);

    static readonly LoadedCodec Released = new(
        Path.GetDirectoryName(Environment.GetEnvironmentVariable("ORCH_EARLIER"))
            ?? throw new InvalidOperationException("ORCH_EARLIER must name the orchd of a release")
    );

    readonly List<string> _differences = [];

    static IEnumerable<ResourceDefinition> Kinds =>
        StorableObjects.Kinds.Where(kind => Released.Serves(kind.ApiVersion, kind.Kind));

    [Fact]
    public void Creates_and_updates_store_and_show_the_same()
    {
        foreach (var kind in Kinds)
        {
            var accepted = 0;
            for (var seed = 0; seed < CasesFor(kind); seed++)
            {
                var (objects, where) = (new StorableObjects(seed), $"{kind.Kind}, seed {seed}");
                var document = objects.Next(kind);
                if (kind.Kind == "Pod" && document["spec"]?["schedulingGates"] is not null)
                    document["status"]!["conditions"] = JsonNode.Parse(
                        """[{"type":"PodScheduled","status":"False"}]"""
                    ); // or one is derived
                var stored = Released.Store(document);
                if (!IsStored($"{where}, create", stored, Current.Store(document)))
                    continue;
                accepted++;
                Compare($"{where}, shown", Shown(Released, stored), Shown(Current, stored));
                if (kind.Kind is "Deployment" or "StatefulSet" or "DaemonSet")
                    Compare($"{where}, hash", Released.TemplateHash(stored), Current.TemplateHash(stored));
                var other = objects.Next(kind);
                for (var edit = seed; edit < seed + 3; edit++)
                    IsStored(
                        $"{where}, edit {edit}",
                        Updated(Released, stored, other, edit),
                        Updated(Current, stored, other, edit)
                    );
            }

            if (accepted < CasesFor(kind) / 2)
                _differences.Add($"only {accepted} generated objects of {kind.Kind} could be stored");
        }

        AssertNoDifferences();
    }

    [Fact]
    public void Manifests_are_stored_remembered_and_shown_the_same()
    {
        var accepted = 0;
        foreach (var kind in Kinds)
        {
            // A valid manifest grows by each generated field that leaves it valid.
            var manifest = MinimalObjects.Of(kind);
            for (var seed = 0; seed < CasesFor(kind) * 4; seed++)
            {
                var edited = StorableObjects.Edited(manifest, new ObjectGenerator(new(seed), 0.5).Generate(kind), seed);
                var (then, now, where) = (
                    Released.ReadManifest(edited),
                    Current.ReadManifest(edited),
                    $"{kind.Kind}, seed {seed}"
                );
                if (then.Stored is not { } stored)
                    continue;
                (manifest, accepted) = (edited, accepted + 1);
                Compare($"{where}, stored", stored, now.Stored ?? now.Messages);
                Compare($"{where}, last applied", then.Written, now.Written);
                Compare($"{where}, shown", Shown(Released, stored), Shown(Current, stored));
            }
        }

        AssertNoDifferences();
        Assert.InRange(accepted, 1000, int.MaxValue);
    }

    static int CasesFor(ResourceDefinition kind) => Cases.Or(1, 10) * (FieldTable.Of(kind).IsUnstructured ? 4 : 30);

    /// <summary>Only the part that the state machine takes of the write: the status, or all but that.</summary>
    static string Updated(LoadedCodec codec, string live, JsonObject other, int seed)
    {
        var shown = codec.Present(live);
        var edited = StorableObjects.Edited(shown, other, seed);
        var stored = codec.Store(edited, live);
        if (stored.StartsWith(LoadedCodec.Rejected, StringComparison.Ordinal))
            return stored;
        var kind = BuiltInResources.Registry.FindByKind($"{shown["apiVersion"]}", $"{shown["kind"]}")!;
        var json = JsonNode.Parse(stored)!.AsObject();
        if (JsonNode.DeepEquals(shown["status"], Documents.ObjectCodec.Normalize(edited, kind)["status"]))
            json.Remove("status");
        return json.ToJsonString();
    }

    static string Shown(LoadedCodec codec, string stored) =>
        ApiMachinery.Patching.JsonValues.Canonical(codec.Present(stored));

    bool IsStored(string where, string released, string current)
    {
        var isStored = !released.StartsWith(LoadedCodec.Rejected, StringComparison.Ordinal);
        if (isStored || !current.StartsWith(LoadedCodec.Rejected, StringComparison.Ordinal))
            Compare(where, released, current);
        return isStored;
    }

    void Compare(string where, string? released, string? current)
    {
        if (released == current)
            return;
        var start = Math.Max(0, released.AsSpan().CommonPrefixLength(current) - 80);
        _differences.Add($"{where}\n  released {Excerpt(released)}\n  current  {Excerpt(current)}");

        string Excerpt(string? text) => string.Concat((text ?? "").Skip(start).Take(200));
    }

    void AssertNoDifferences() =>
        Assert.True(
            _differences.Count == 0,
            $"{_differences.Count} differences:\n{string.Join('\n', _differences.Take(20))}"
        );
}
