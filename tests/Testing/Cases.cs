using System.Globalization;

namespace Orchestrator.Testing;

/// <summary>How often a test tries: a few times in every run, and as often as ORCH_CASES says in a long one.</summary>
public static class Cases
{
    public static int Or(int few) => int.TryParse(Environment.GetEnvironmentVariable("ORCH_CASES"), CultureInfo.InvariantCulture, out var cases) ? cases : few;
}
