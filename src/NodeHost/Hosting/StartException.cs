namespace Orchestrator.NodeHost.Hosting;

/// <summary>A reason not to start that a person can do something about. Its message is the one line they see.</summary>
public class StartException(string message) : Exception(message);

/// <summary>Nobody was there to ask; another time it may go well.</summary>
public sealed class NobodyAnswersException(string message) : StartException(message);

static class StartFailures
{
    /// <summary>Runs the program and turns what keeps it from starting into one line and exit status 1.</summary>
    /// <param name="explain">The line for a failure that only this program knows; null for others.</param>
    public static async Task<int> Guarded(Func<Task<int>> program, Func<Exception, string?>? explain = null)
    {
        try
        {
            return await program();
        }
        catch (Exception failure) when (OneLine(failure, explain) is { } line)
        {
            await Console.Error.WriteLineAsync($"orchd: {line}");
            return 1;
        }
        catch (OperationCanceledException)
        {
            return 0; // asked to stop while it started
        }
    }

    static string? OneLine(Exception failure, Func<Exception, string?>? explain) => explain?.Invoke(failure) ?? failure switch
    {
        StartException or NotSupportedException => failure.Message,
        IOException when failure.Message.Contains("address already in use", StringComparison.OrdinalIgnoreCase) => $"{failure.Message.TrimEnd('.')}; stop the program that uses it (see ss -ltnp) or choose other ports",
        UnauthorizedAccessException or IOException => failure.Message,
        _ => failure.InnerException is { } cause ? OneLine(cause, explain) : null,
    };
}
