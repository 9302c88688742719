using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.Testing.Kubernetes.ApiClient;

namespace Orchestrator.ApiServer.Tests;

/// <summary>What admission says of claims, classes and volumes that are meant for a CSI driver.</summary>
public sealed class ExternalStorageTests
{
    const string Claims = "/api/v1/namespaces/default/persistentvolumeclaims",
        Classes = "/apis/storage.k8s.io/v1/storageclasses";

    [Fact]
    public async Task Settings_for_a_driver_are_warned_of_until_it_is_installed()
    {
        await using var server = await TestApiServer.StartAsync();
        Assert.Contains(
            "no CSI driver disk.example is installed",
            Assert.Single(await PostAsync(Classes, Class("a"))),
            StringComparison.Ordinal
        );
        Assert.Contains("the claim waits", (await PostAsync(Claims, Clone("a")))[0], StringComparison.Ordinal);

        Assert.Empty(
            await PostAsync("/apis/storage.k8s.io/v1/csidrivers", """{"metadata":{"name":"disk.example"},"spec":{}}""")
        );
        Assert.Empty(await PostAsync(Classes, Class("b")));
        Assert.Empty(await PostAsync(Claims, Clone("b")));
        Assert.Equal("old", (await server.Api.GetAsync($"{Claims}/b")).At("spec.dataSourceRef.name"));

        async Task<IReadOnlyList<string>> PostAsync(string path, string body)
        {
            var response = await server.Api.SendAsync("POST", path, body);
            response.Succeeded();
            return response.Warnings;
        }

        static string Clone(string name) =>
            $$$"""
                {"metadata":{"name":"{{{name}}}"},"spec":{"storageClassName":"{{{name}}}","accessModes":["ReadWriteOnce"],
                  "resources":{"requests":{"storage":"1Mi"}},"dataSource":{"kind":"PersistentVolumeClaim","name":"old"} } }
                """;
    }

    [Fact]
    public async Task A_claim_grows_only_if_its_class_allows_it_and_a_volume_keeps_its_source()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync(Classes, Class("a"));
        await server.WriteAsync(
            new Create(
                ModelJson.DecodeResource(
                    """
                {"apiVersion":"v1","kind":"PersistentVolume","metadata":{"name":"v","uid":"2"},"spec":{
                  "capacity":{"storage":"2Mi"},"accessModes":["ReadWriteOnce"],"csi":{"driver":"d","volumeHandle":"h"},
                  "claimRef":{"namespace":"default","name":"data","uid":"1"}}}
                """u8
                )
            ),
            new Create(
                ModelJson.DecodeResource(
                    """
                {"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"namespace":"default","name":"data","uid":"1"},
                  "spec":{"storageClassName":"a","volumeName":"v","accessModes":["ReadWriteOnce"],
                  "resources":{"requests":{"storage":"2Mi"}}},"status":{"phase":"Bound","capacity":{"storage":"2Mi"}}}
                """u8
                )
            )
        );

        Assert.Equal(403, await ResizeAsync("4Mi"));
        await server.Api.PatchAsync($"{Classes}/a", """{"allowVolumeExpansion":true}""");
        Assert.Equal((200, 200, 422), (await ResizeAsync("4Mi"), await ResizeAsync("3Mi"), await ResizeAsync("2Mi")));
        Assert.Equal(
            422,
            await PatchAsync("/api/v1/persistentvolumes/v", """{"spec":{"csi":{"volumeHandle":"other"}}}""")
        );

        Assert.Equal(
            200,
            await PatchAsync("/api/v1/persistentvolumes/v", """{"spec":{"capacity":{"storage":"3Mi"}}}""")
        );

        Task<int> ResizeAsync(string size) =>
            PatchAsync(
                $"{Claims}/data",
                """{"spec":{"resources":{"requests":{"storage":"SIZE"}}}}""".Replace(
                    "SIZE",
                    size,
                    StringComparison.Ordinal
                )
            );

        async Task<int> PatchAsync(string path, string patch) =>
            (await server.Api.SendAsync("PATCH", path, patch, MergePatch)).Code;
    }

    static string Class(string name) =>
        $$$"""{"metadata":{"name":"{{{name}}}"},"provisioner":"disk.example","parameters":{"tier":"ssd"}}""";
}
