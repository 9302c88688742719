using Orchestrator.Runtime.Seccomp;
using Orchestrator.Runtime.Spec;

namespace Orchestrator.Runtime.Arch.Arm64;

/// <summary>The filter for arm64, and for 32-bit Arm if the profile lists it.</summary>
static class SeccompFilter
{
    const uint AuditArchAarch64 = 0xC00000B7;
    const uint AuditArchArm = 0x40000028;

    public static string[] Architectures => ["SCMP_ARCH_AARCH64", "SCMP_ARCH_ARM"];

    public static byte[] Compile(SeccompSpec spec, Action<string> warn)
    {
        FilterTarget own = new("arm64", AuditArchAarch64, (name, rule) => [(Arm64Numbers.Of(name), rule)]);
        FilterTarget? compat = spec.Architectures.Contains("SCMP_ARCH_ARM")
            ? new("arm", AuditArchArm, (name, rule) => [(ArmNumbers.Of(name), rule)])
            : null;
        return FilterCompiler.Compile(spec, own, compat, warn);
    }
}
