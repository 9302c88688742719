using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.NodeAgent.Tests.Machine;

public sealed class ReplacedLibrariesTests
{
    [Fact]
    public void The_code_of_the_JIT_is_no_replaced_library() =>
        Assert.Null(ReplacedLibraries.Find(Environment.ProcessId, DateTime.UtcNow));

    [Fact]
    public async Task A_library_that_a_package_renames_over_is_found()
    {
        using TemporaryDirectory directory = new();
        var libc = File.ReadLines("/proc/self/maps").First(line => line.Contains("/libc.so")).Split(' ')[^1];
        var copy = directory["libc.so.6"];
        File.Copy(libc, copy);
        await using var program = RunningProgram.Start("env", $"LD_PRELOAD={copy}", "sleep", "600");
        await Eventually.HoldsAsync(
            () => File.ReadLines($"/proc/{program.Id}/maps").Any(line => line.Contains("r-xp") && line.Contains(copy)),
            "it is loaded"
        );
        Assert.Null(ReplacedLibraries.Find(program.Id, DateTime.UtcNow));

        File.Copy(libc, directory["new"]);
        File.Move(directory["new"], copy, overwrite: true);

        Assert.Equal(copy, ReplacedLibraries.Find(program.Id, DateTime.UtcNow));
    }
}
