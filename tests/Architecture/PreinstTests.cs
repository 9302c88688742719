using System.Diagnostics;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Architecture;

/// <summary>The check before an installation, beside stand-ins that report a version and otherwise wait.</summary>
public sealed class PreinstTests
{
    const string Install = """
        mkdir -p "$0/bin" "$0/lib/orchd"
        echo 'int main(int count) { return count == 2 ? puts(VERSION) < 0 : getchar(); }' |
          cc -w -include stdio.h -x c -DVERSION="\"$1\"" -o "$0/bin/orun" -
        cp "$0/bin/orun" "$0/lib/orchd/orchd"
        ln -s ../lib/orchd/orchd "$0/bin/orchd"
        """;

    const string Shim = "--root /r shim --dir /run/pods/u1 --serve";

    [Theory]
    [InlineData("0.1.0", "orun", Shim, "pod with the uid u1 was started by release 0.1 or 0.2")]
    [InlineData("0.3.0", "orun", Shim, "")]
    [InlineData("0.3.0+c348c402", "orchd", "", "orchd is older than 0.4 and runs")]
    [InlineData("0.4.0", "orchd", "", "")]
    public async Task Only_a_program_that_is_too_old_stops_it(
        string version,
        string program,
        string arguments,
        string refusal
    )
    {
        var prefix = Directory.CreateTempSubdirectory("preinst-").FullName;
        await Shell.RunAsync("sh", "-ec", Install, prefix, version);
        using var running = Process.Start(
            new ProcessStartInfo($"{prefix}/bin/{program}", arguments) { RedirectStandardInput = true }
        )!; // no shell is used

        var result = await Shell.TryAsync(
            "env",
            $"ORCHD_PREFIX={prefix}",
            Path.Combine(RepoRoot.Path, "deploy/debian/preinst")
        );
        running.StandardInput.Close();
        await running.WaitForExitAsync();
        Directory.Delete(prefix, recursive: true);

        Assert.Equal(refusal == "" ? 0 : 1, result.ExitCode);
        Assert.StartsWith(refusal, result.Error, StringComparison.Ordinal);
    }
}
