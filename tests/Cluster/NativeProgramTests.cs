using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

public sealed class NativeProgramTests
{
    /// <summary>Directory.Build.targets says why. The compiler passes over an option that it no longer knows in silence.</summary>
    [Fact]
    public async Task No_method_of_a_native_program_ends_in_a_tail_call()
    {
        const string count = """objdump -d --no-show-raw-insn -j __managedcode "$0" | awk 'before == "pop" { ends[$2]++ } { before = $2 } END { print (ends["ret"] > 0), ends["jmp"] + 0 }'""";
        foreach (var program in (string[])[Programs.Orch, Programs.Orun])
            Assert.Equal("1 0\n", (await Shell.TryAsync("sh", "-c", count, program)).Succeeded().Output);
    }

    [Theory]
    [InlineData("")]
    [InlineData("-node")]
    public async Task The_daemons_are_position_independent_for_ASLR(string suffix) =>
        Assert.Matches(@"Type: +DYN ", (await Shell.RunAsync("readelf", "--file-header", Programs.Orchd + suffix)).Output);
}
