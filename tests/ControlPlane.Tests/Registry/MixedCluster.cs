using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Tests.Registry;

/// <summary>A registry, the amd64 nodes x1 and x2, and the arm64 node pi.</summary>
public abstract class MixedCluster : IAsyncLifetime
{
    private protected RegistryServers Servers { get; private set; } = null!; // set before each test

    private protected static SampleImage Amd { get; } = new("amd");

    private protected static SampleImage Arm { get; } = new("arm", Architecture: "arm64");

    private protected static Content Both { get; } =
        Content.Of(
            $$"""{"schemaVersion":2,"manifests":[{{EntryOf(Amd)}},{{EntryOf(Arm)}}]}""",
            Oci.MediaTypes.OciIndex
        );

    protected ClusterState State => Servers[0].Store.Current;

    public async Task InitializeAsync()
    {
        Servers = await RegistryServers.StartAsync();
        await Servers.PutAsync(
            """{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"default","uid":"default"}}"""
        );
        foreach (var name in (string[])["x1", "x2", "pi"])
            await Servers.PutAsync(
                $$"""
                {"apiVersion":"v1","kind":"Node","metadata":{"name":"{{name}}","uid":"{{name}}","labels":{"host":"{{name}}"} },
                 "status":{"allocatable":{"cpu":"4","memory":"8Gi","pods":"110"},"conditions":[{"type":"Ready","status":"True"}],
                           "nodeInfo":{"architecture":"{{ImageFor(name).Architecture}}"} } }
                """
            );
    }

    public async Task DisposeAsync() => await Servers.DisposeAsync();

    private protected static SampleImage ImageFor(string node) => node == "pi" ? Arm : Amd;

    static string EntryOf(SampleImage image) =>
        $$"""{{image.Manifest.Descriptor[..^1]}},"platform":{"os":"linux","architecture":"{{image.Architecture}}"} }""";
}
