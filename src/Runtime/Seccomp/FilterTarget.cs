using Orchestrator.Runtime.Spec;

namespace Orchestrator.Runtime.Seccomp;

/// <summary>An architecture that a filter covers.</summary>
/// <param name="Calls">The numbers that a rule for a named call applies to; negative ones are skipped.</param>
/// <param name="Prologue">Runs on the call's number before the search.</param>
sealed record FilterTarget(
    string Name,
    uint AuditArch,
    Func<string, SeccompRule, IEnumerable<(int Number, SeccompRule Rule)>> Calls,
    params Instruction[] Prologue
);
