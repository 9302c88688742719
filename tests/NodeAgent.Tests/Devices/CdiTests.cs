using Orchestrator.NodeAgent.Devices.Cdi;
using Orchestrator.NodeAgent.Tests.Machine;

namespace Orchestrator.NodeAgent.Tests.Devices;

public sealed class CdiTests : IDisposable
{
    readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void A_later_directory_wins_and_a_broken_neighbour_does_not_matter()
    {
        Write("etc/a.yaml", "env: [FROM=etc]");
        Write("run/a.json", "\"env\": [\"FROM=run\"]");
        Write("run/broken.yaml", "[");
        Assert.Equal(["FROM=run"], Resolve().Env);

        Write("run/b.yaml", "env: [FROM=twin]");
        Assert.Contains("defined in both", Assert.Throws<IOException>(Resolve).Message);
    }

    [Theory]
    [InlineData("intelRdt: {closID: x}", "$.devices[0].containerEdits.intelRdt")]
    [InlineData("env: [NAME]", "device 0: env \"NAME\"")]
    [InlineData("env: [null]", "line 3: the list has an empty item")]
    [InlineData("env: [], env: []", "line 3: env is set twice")]
    [InlineData("mounts: [{hostPath: /a}]", "containerPath")]
    [InlineData("hooks: [{hookName: soon, path: /a}]", "unknown hookName")]
    [InlineData("deviceNodes: [{path: /a, permissions: x}]", "permissions \"x\"")]
    [InlineData("deviceNodes: [{path: /a, major: many}]", "deviceNodes[0].major")]
    [InlineData("env: [[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]", "nested too deeply")]
    public void An_invalid_file_is_named_with_the_place(string edits, string problem)
    {
        Write("etc/a.yaml", edits);
        var message = Assert.Throws<IOException>(Resolve).Message;
        Assert.Contains(_files["etc/a.yaml"], message);
        Assert.Contains(problem, message);
    }

    ContainerEdits Resolve() => CdiRegistry.Resolve([_files["etc"], _files["run"]], ["example.com/x=0"]);

    /// <summary>Indented with tabs, which JSON allows.</summary>
    void Write(string name, string edits)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_files[name])!);
        var json = $$"""
            {
              "cdiVersion":"0.6.0","kind":"example.com/x",
              "devices":[{"name":"0","containerEdits":{ {{edits}} } }]
            }
            """;
        File.WriteAllText(_files[name], json.Replace("  ", "\t"));
    }
}
