using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Manifests;
using Orchestrator.Model;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Differential;

/// <summary>Collects objects that kube-apiserver accepts and that <c>orch apply</c> rejects or reads differently.</summary>
sealed class OrchInput(HttpClient upstream)
{
    readonly List<string> _differences = [];
    int _compared;

    public static IEnumerable<JsonObject> Unusual =>
        PublishedManifestTests
            .ObjectsIn(File.ReadAllText(RepoRoot.Below("tests", "ApiServer.Tests", "Differential", "unusual.yaml")))
            .Select(Completed);

    public async Task CompareAsync(JsonObject manifest)
    {
        if (await UpstreamErrorAsync(manifest) is { } error)
            _differences.Add($"upstream rejects {manifest.ToJsonString()}: {error}");
        else
            Read(manifest);
    }

    /// <summary>Sets every field that the object leaves out to its zero value, or to null if it is a pointer.</summary>
    public async Task CompareZeroValuesAsync(JsonObject manifest)
    {
        var filled = manifest.DeepClone().AsObject();
        if (KindOf(manifest) is not { IsBuiltIn: true, Group: not "events.k8s.io" } kind)
            return;
        Fill(filled, kind.Schema);
        if (await UpstreamErrorAsync(filled) is null && Read(filled) is { } read && read != Read(manifest))
            _differences.Add($"zero values change {Read(manifest)}\n    into {read}");
    }

    public void AssertSame()
    {
        Assert.True(_differences.Count == 0, string.Join('\n', _differences.Distinct().Take(100)));
        Assert.True(_compared > 20, $"only {_compared} objects were compared");
    }

    static ResourceDefinition? KindOf(JsonObject manifest) =>
        BuiltInResources.Registry.FindByKind($"{manifest["apiVersion"]}", $"{manifest["kind"]}");

    /// <summary>The file leaves out what is not of interest: the name, and a pod's container or its name and image.</summary>
    static JsonObject Completed(JsonObject manifest)
    {
        manifest.TryAdd(
            "apiVersion",
            BuiltInResources.Registry.All.First(each => each.Kind == manifest.At("kind")).ApiVersion
        );
        (manifest["metadata"] ??= new JsonObject()).AsObject().TryAdd("name", "unusual");
        for (var spec = manifest["spec"]; spec is not null; spec = (spec["template"] ?? spec["jobTemplate"])?["spec"])
        {
            if (manifest.At("kind") != "Pod" && !spec.GetPath().EndsWith(".template.spec", StringComparison.Ordinal))
                continue;
            var container = (spec["containers"] ??= new JsonArray(new JsonObject()))[0]!.AsObject();
            container.TryAdd("name", "c");
            container.TryAdd("image", "web");
        }

        return manifest;
    }

    static void Fill(JsonNode? node, Schema schema)
    {
        foreach (var item in node as JsonArray ?? [])
            Fill(item, schema.Items ?? Schema.Any);
        if (node is not JsonObject fields)
            return;
        foreach (var (name, field) in schema.Fields)
        {
            if (fields[name] is { } present)
                Fill(present, field.Schema);
            else
                fields[name] = field switch
                {
                    { IsPointer: true } => null,
                    { Schema.Type: SchemaType.Text } => "",
                    { Schema.Type: SchemaType.Integer32 or SchemaType.Integer64 or SchemaType.IntOrString } => 0,
                    _ => null,
                };
        }
    }

    /// <summary>The fields that have an effect; null if it is rejected.</summary>
    string? Read(JsonObject manifest)
    {
        _compared++;
        var read = ManifestReader.Read([new("object", manifest.ToJsonString())]);
        _differences.AddRange(read.Problems.Select(each => $"{manifest["kind"]} {each.Path}: {each.Message}"));
        return read.Objects is [var one] ? Encoding.UTF8.GetString(ModelJson.EncodeDeclared(one.Resource)) : null;
    }

    async Task<string?> UpstreamErrorAsync(JsonObject manifest)
    {
        var (kind, body) = (KindOf(manifest)!, manifest.DeepClone());
        body["metadata"]?.AsObject().Remove("namespace");
        var path = $"{(kind.Group.Length == 0 ? "/api" : "/apis")}/{kind.ApiVersion}";
        using StringContent content = new(body.ToJsonString(), null, ApiClient.Json);
        using var response = await upstream.PostAsync(
            $"{path}{(kind.Namespaced ? "/namespaces/default" : "")}/{kind.Plural}?dryRun=All&fieldValidation=Strict",
            content
        );
        return response.IsSuccessStatusCode ? null : await response.Content.ReadAsStringAsync();
    }
}
