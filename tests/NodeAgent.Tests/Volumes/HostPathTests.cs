using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.NodeAgent.Volumes;

namespace Orchestrator.NodeAgent.Tests.Volumes;

/// <summary>What a path of the node must be for a pod to have it.</summary>
public sealed class HostPathTests : IDisposable
{
    readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Without_a_type_anything_will_do_and_a_directory_is_made_where_nothing_is()
    {
        File.WriteAllText(_directory["file"], "kept");

        foreach (var name in (string[])["file", "a/b"])
            HostPaths.Check(new HostPathVolume { Path = _directory[name] }, "host");

        Assert.Equal("kept", File.ReadAllText(_directory["file"]));
        Assert.Equal((UnixFileMode)0x1ED, File.GetUnixFileMode(_directory["a/b"]));
    }

    [Theory]
    [InlineData("/dev/null", "CharDevice", null)]
    [InlineData("/dev/null", "BlockDevice", "not a block device")]
    [InlineData("/etc", "CharDevice", "not a character device")]
    [InlineData("/dev/nothing", "CharDevice", "not a character device")]
    public void A_device_is_one_of_the_right_kind(string path, string type, string? problem)
    {
        var thrown = Record.Exception(() => HostPaths.Check(new HostPathVolume { Path = path, Type = type }, "host"));
        if (problem is null) Assert.Null(thrown);
        else Assert.Contains(problem, Assert.IsType<IOException>(thrown).Message, StringComparison.Ordinal);
    }
}
