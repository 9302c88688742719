namespace Orchestrator.Cli.Connection;

/// <summary>Prints the servers' warnings to standard error, each once however many responses carry it.</summary>
sealed class Warnings
{
    readonly HashSet<string> _printed = new(StringComparer.Ordinal);

    public void Print(string warning)
    {
        if (_printed.Add(warning))
            Console.Error.WriteLine($"warning: {warning}");
    }
}
