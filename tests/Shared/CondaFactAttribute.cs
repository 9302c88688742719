namespace Orchestrator.Testing;

/// <summary>A fact that needs a program from conda-forge.</summary>
sealed class CondaFactAttribute : FactAttribute
{
    public CondaFactAttribute(string program) => Skip = CondaPrograms.SkipReason(program);
}

/// <summary>A theory that needs a program from conda-forge.</summary>
sealed class CondaTheoryAttribute : TheoryAttribute
{
    public CondaTheoryAttribute(string program) => Skip = CondaPrograms.SkipReason(program);
}
