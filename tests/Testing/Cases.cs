using System.Globalization;

namespace Orchestrator.Testing;

/// <summary>
/// How often a test repeats: a few times in <c>./test.sh</c>, more in <c>./test.sh --full</c>, and ORCH_CASES times in a campaign.
/// </summary>
public static class Cases
{
    /// <summary>Set by <c>./test.sh --full</c>.</summary>
    public static bool Full { get; } = Environment.GetEnvironmentVariable("ORCH_FULL") == "1";

    public static int Or(int few) => int.TryParse(Environment.GetEnvironmentVariable("ORCH_CASES"), CultureInfo.InvariantCulture, out var cases) ? cases : few;

    public static int Or(int quick, int full) => Or(Full ? full : quick);

    /// <summary>Fixed in a quick run, so that its result depends on the change alone; random in a full one. ORCH_SEED sets it.</summary>
    public static int Seed { get; } = int.TryParse(Environment.GetEnvironmentVariable("ORCH_SEED"), CultureInfo.InvariantCulture, out var seed) ? seed : Full ? Random.Shared.Next() : 1;

    /// <summary>
    /// The cases for one row of a theory. A full run gives every row all of them; a quick one deals them to the rows, so each case runs once.
    /// </summary>
    public static IEnumerable<T> Share<T>(IEnumerable<T> cases, int row, int rows) => cases.Where((_, index) => Full || (index + Seed % rows) % rows == row);
}
