using Orchestrator.Testing;

namespace Orchestrator.Cluster;

/// <summary>A test that needs a program from conda-forge.</summary>
sealed class CondaFactAttribute : FactAttribute
{
    public CondaFactAttribute(string program) => Skip = CondaPrograms.SkipReason(program);
}
