using Orchestrator.Store;

namespace Orchestrator.Daemon.Hosting;

/// <summary>A reason not to start that a person can do something about. Its message is the one line they see.</summary>
public class StartException(string message) : Exception(message);

/// <summary>Nobody was there to ask; another time it may go well.</summary>
public sealed class NobodyAnswersException(string message) : StartException(message);

static class StartFailures
{
    /// <summary>Runs the program and turns what keeps it from starting into one line and exit status 1.</summary>
    public static async Task<int> Guarded(Func<Task<int>> program)
    {
        try
        {
            return await program();
        }
        catch (Exception failure) when (OneLine(failure) is { } line)
        {
            await Console.Error.WriteLineAsync($"orchd: {line}");
            return 1;
        }
        catch (OperationCanceledException)
        {
            return 0; // asked to stop while it started
        }
    }

    static string? OneLine(Exception failure) => failure switch
    {
        StartException or DataDirectoryInUseException or CorruptDataException or NotSupportedException => failure.Message,
        NotAMemberException moved => $"{moved.Message} If this machine is a clone of a server, run `orchd reset` and join it under another name; that deletes its data and volumes. If this machine's address has changed permanently: for the only server of a cluster, run `orchd server recover --advertise {moved.Self} --yes`; "
            + "for one of several, run `orch cluster remove`, then `orchd reset --keep-volumes`, and join with a new token",
        IOException when failure.Message.Contains("address already in use", StringComparison.OrdinalIgnoreCase) => $"{failure.Message.TrimEnd('.')}; stop the program that uses it (see ss -ltnp) or choose other ports",
        UnauthorizedAccessException or IOException => failure.Message,
        _ => failure.InnerException is { } cause ? OneLine(cause) : null,
    };
}
