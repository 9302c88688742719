using System.Diagnostics;
using System.Text.RegularExpressions;
using Orchestrator.Testing;

namespace Orchestrator.Architecture.Abi;

/// <summary>C headers as one architecture's compiler sees them. Nothing is linked or run.</summary>
sealed class CHeaders(string compiler, params string[] options)
{
    public static string CompilerOf(string arch) => arch == "X64" ? "x86_64-linux-gnu-gcc" : "aarch64-linux-gnu-gcc";

    public static CHeaders Of(string arch) =>
        new(CompilerOf(arch), "-include", RepoRoot.Below("tests/Architecture/Abi/headers.h"));

    /// <summary>The macros and other words that match.</summary>
    public List<string> Names(string pattern) =>
        [.. Regex.Matches(Compile("", "-E", "-dD", "-P"), pattern).Select(match => match.Value).Distinct()];

    /// <summary>Fails with the label of each C condition that does not hold.</summary>
    public void Verify(IEnumerable<(string Label, string Condition)> checks)
    {
        var source = string.Concat(
            checks.Select(check => $"_Static_assert({check.Condition}, \"{check.Label}: {check.Condition}\");\n")
        );
        Assert.NotEmpty(source);
        Compile(source, "-fsyntax-only");
    }

    public string Compile(string source, params string[] mode)
    {
        using var gcc = Process.Start(
            new ProcessStartInfo(compiler, ["-xc", .. options, .. mode, "-"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        var (output, errors) = (gcc.StandardOutput.ReadToEndAsync(), gcc.StandardError.ReadToEndAsync());
        gcc.StandardInput.Write(source);
        gcc.StandardInput.Close();
        gcc.WaitForExit();
        Assert.True(gcc.ExitCode == 0, errors.Result);
        return output.Result;
    }
}
