using Orchestrator.Runtime.Seccomp;
using Orchestrator.Runtime.Spec;

namespace Orchestrator.Runtime.Arch.X64;

/// <summary>The filter for x86-64, and for x32 and i386 if the profile lists them.</summary>
static class SeccompFilter
{
    const uint AuditArchX64 = 0xC000003E;
    const uint AuditArchI386 = 0x40000003;
    const uint X32Bit = 0x40000000;

    public static string[] Architectures => ["SCMP_ARCH_X32", "SCMP_ARCH_X86", "SCMP_ARCH_X86_64"];

    public static byte[] Compile(SeccompSpec spec, Action<string> warn)
    {
        // x32 has the numbers of x86-64 with a bit, and some of its own, which x86-64 has no calls for.
        FilterTarget own = spec.Architectures.Contains("SCMP_ARCH_X32")
            ? new("x86-64", AuditArchX64, X64AndX32Calls, Instruction.And(~X32Bit))
            : new(
                "x86-64",
                AuditArchX64,
                X64Calls,
                Instruction.IfAtLeast(X32Bit, 0, 1),
                Instruction.Return(FilterCompiler.ErrnoEnosys)
            );
        FilterTarget? compat = spec.Architectures.Contains("SCMP_ARCH_X86")
            ? new("i386", AuditArchI386, I386Calls)
            : null;
        return FilterCompiler.Compile(spec, own, compat, warn);
    }

    static IEnumerable<(int Number, SeccompRule Rule)> X64Calls(string name, SeccompRule rule) =>
        [(X64Numbers.Of(name), rule)];

    static IEnumerable<(int Number, SeccompRule Rule)> X64AndX32Calls(string name, SeccompRule rule) =>
        [(X64Numbers.Of(name), rule), (X64Numbers.OfX32(name), rule)];

    static IEnumerable<(int Number, SeccompRule Rule)> I386Calls(string name, SeccompRule rule)
    {
        yield return (I386Numbers.Of(name), rule);
        // Its own arguments are behind a pointer there, where a filter can't look: only a rule without conditions holds for both ways.
        if (rule.Arguments.Count == 0 && I386Numbers.Through(name) is { } through)
            yield return (
                through.Number,
                rule with
                {
                    Arguments = [new SeccompArgument(0, (ulong)through.FirstArgument, 0, SeccompComparison.Equal)],
                }
            );
    }
}
