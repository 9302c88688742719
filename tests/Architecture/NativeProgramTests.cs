using System.Reflection.Metadata;
using System.Text.Json.Nodes;
using Orchestrator.Testing;

namespace Orchestrator.Architecture;

public sealed class NativeProgramTests
{
    [Theory]
    [InlineData("NodeDaemon")]
    [InlineData("ProxyDaemon")]
    public void The_programs_of_a_node_depend_on_no_server_code(string project)
    {
        // The lock file has the transitive closure, and a locked restore keeps it current.
        var locked = JsonNode.Parse(File.ReadAllText(RepoRoot.Below("src", project, "packages.lock.json")))!;
        var names = locked["dependencies"]!["net10.0"]!.AsObject().Select(each => each.Key).ToList();

        Assert.Contains("Orchestrator.NodeAgent", names, StringComparer.OrdinalIgnoreCase);
        Assert.All(names, name =>
            Assert.DoesNotMatch(
                @"(?i)^orchd$|\.(Store|ApiServer|ApiMachinery|ServerCore|ControlPlane|Scheduler)$|Orleans|DotNext",
                name
            )
        );
    }

    /// <summary>The analyzers miss this call in a collection expression, and the native compiler needs minutes to report it.</summary>
    [Theory]
    [InlineData("NodeAgent")]
    [InlineData("NodeHost")]
    [InlineData("ApiServer")]
    [InlineData("ServerCore")]
    [InlineData("ControlPlane")]
    [InlineData("Reconcile")]
    [InlineData("Daemon")]
    public void Native_code_does_not_call_the_reflective_JsonArray_Add(string project)
    {
        using var image = ArrowTests.Open(project);
        var metadata = image.GetMetadataReader();
        var calls = metadata
            .MemberReferences.Select(metadata.GetMemberReference)
            .Any(member =>
                member.Parent.Kind == HandleKind.TypeReference
                && metadata.GetString(metadata.GetTypeReference((TypeReferenceHandle)member.Parent).Name)
                    == nameof(JsonArray)
                && metadata.GetString(member.Name) == nameof(JsonArray.Add)
                && metadata.GetBlobReader(member.Signature).ReadSignatureHeader().IsGeneric
            );

        Assert.False(calls, "write `new JsonArray([.. items])` instead of `[.. items]`, and `Add((JsonNode)item)`");
    }
}
