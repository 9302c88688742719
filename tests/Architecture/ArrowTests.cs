using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Orchestrator.Testing;

namespace Orchestrator.Architecture;

/// <summary>Reads the built assemblies and holds which room may use which.</summary>
public sealed class ArrowTests
{
    /// <summary>What each room may use of ours. ARCHITECTURE.md draws the same.</summary>
    static readonly Dictionary<string, string[]> MayUse = new()
    {
        ["Model"] = [],
        ["ApiMachinery"] = ["Model"],
        ["Manifests"] = ["Model", "ApiMachinery"],
        ["Scheduler"] = ["Model"],
        ["Reconcile"] = ["Model"],
        ["Contracts"] = ["Model"],
        ["Oci"] = ["Contracts"],
        ["Dockerfiles"] = [],
        ["Compose"] = ["Model", "ApiMachinery", "Manifests"],
        ["Diagnosis"] = ["Model", "ApiMachinery"],
        ["Provisioning"] = ["Model", "Manifests"],
        ["Store"] = ["Model", "Contracts"],
        ["ApiServer"] = ["Model", "ApiMachinery", "Manifests", "Reconcile", "Contracts", "Store"],
        ["ServerCore"] = ["Model", "ApiMachinery", "Reconcile", "Contracts", "Store", "ApiServer"],
        ["ControlPlane"] = ["Model", "ApiMachinery", "Manifests", "Scheduler", "Reconcile", "Contracts", "Store", "ApiServer", "Oci", "Diagnosis", "ServerCore"],
        ["NodeAgent"] = ["Model", "Reconcile", "Contracts", "Oci", "Dockerfiles"],
        ["Ingress"] = ["Model", "Contracts"],
        ["Cli"] = ["Model", "ApiMachinery", "Manifests", "Scheduler", "Contracts", "Oci", "Dockerfiles", "Compose", "Diagnosis", "Provisioning"],
        ["NodeHost"] = ["Model", "Contracts", "Oci", "NodeAgent"],
        ["NodeDaemon"] = ["NodeHost"],
        ["ProxyDaemon"] = ["Contracts", "NodeAgent", "NodeHost", "Ingress"],
        ["Daemon"] = ["Model", "NodeHost", "Manifests", "ControlPlane", "NodeAgent", "Contracts", "Store", "ApiServer", "Oci", "ServerCore"],
        ["Runtime"] = [],
    };

    static readonly Dictionary<string, string> Programs = new() { ["Cli"] = "orch", ["Daemon"] = "orchd", ["NodeDaemon"] = "orchd-node", ["ProxyDaemon"] = "orchd-proxy", ["Runtime"] = "orun" };

    /// <summary>By name. The pure logic of some modules is a project.</summary>
    static readonly Dictionary<string, string> Projects = Directory.EnumerateFiles(RepoRoot.Below("src"), "*.csproj", SearchOption.AllDirectories).ToDictionary(path => Path.GetFileNameWithoutExtension(path));

    public static TheoryData<string> Rooms => [.. Projects.Keys.Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Rooms))]
    public void A_room_uses_only_the_rooms_below_it(string room)
    {
        Assert.True(MayUse.TryGetValue(room, out var allowed), $"src/{room} has no rule here");
        var used = References(room).Where(name => name.StartsWith("Orchestrator.", StringComparison.Ordinal)).Select(name => name["Orchestrator.".Length..]);
        Assert.Empty(used.Except(allowed!)); // asserted above
    }

    [Theory]
    [InlineData("Model")]
    [InlineData("Scheduler")]
    [InlineData("Reconcile")]
    [InlineData("Manifests")]
    [InlineData("ApiMachinery")]
    [InlineData("Dockerfiles")]
    [InlineData("Compose")]
    [InlineData("Provisioning")]
    [InlineData("Diagnosis")]
    public void A_pure_room_says_so_and_uses_no_network_and_no_process(string room)
    {
        Assert.Contains("<Pure>true</Pure>", File.ReadAllText(Projects[room]), StringComparison.Ordinal);
        Assert.DoesNotContain(References(room), name => name is "System.Net.Sockets" or "System.Net.Http" or "System.Diagnostics.Process" or "System.IO.Pipes");
    }

    internal static PEReader Open(string room) => new(File.OpenRead(AssemblyOf(room)));

    /// <summary>The shortest path is the solution's build; the others are of publishes, perhaps for another architecture.</summary>
    internal static string AssemblyOf(string room)
    {
        var assembly = Programs.GetValueOrDefault(room) ?? $"Orchestrator.{room}";
        var built = Path.Combine($"{Path.GetDirectoryName(Projects[room])}", "bin", new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name); // the configuration of these tests
        var file = Directory.Exists(built) ? Directory.EnumerateFiles(built, $"{assembly}.dll", SearchOption.AllDirectories).MinBy(path => path.Length) : null;
        Assert.True(file is not null, $"src/{room} is not built; `dotnet build Orchestrator.sln` builds all that is looked at here");
        return file!; // asserted above
    }

    static List<string> References(string room)
    {
        using var image = Open(room);
        var metadata = image.GetMetadataReader();
        return [.. metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name))];
    }
}
