using System.Globalization;

namespace Orchestrator.Testing;

/// <summary>What a test has counted or timed, for the bench that runs it and holds it against a goal: a line each in the file that ORCH_FIGURES names.</summary>
public static class Figures
{
    static readonly Lock Writing = new();

    public static void Note(string name, double value = 1)
    {
        if (Environment.GetEnvironmentVariable("ORCH_FIGURES") is not { } path) return;
        lock (Writing) File.AppendAllText(path, string.Create(CultureInfo.InvariantCulture, $"{name}|{value:0.###}\n"));
    }
}
