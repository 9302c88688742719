using Grpc.Core;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Output;

/// <summary>Turns failures into one line on standard error and exit status 1.</summary>
static class Failures
{
    /// <summary>Whether the command has told its user that something is not there.</summary>
    public static bool HasMissed { get; set; }

    /// <summary>What goes wrong with one object is said, once, and the others have their turn.</summary>
    /// <returns>The exit status.</returns>
    public static async Task<int> EachAsync<T>(IEnumerable<T> objects, Func<T, Task> act)
    {
        var said = new HashSet<string>(StringComparer.Ordinal);
        foreach (var each in objects)
        {
            try
            {
                await act(each);
            }
            catch (Exception failure) when (failure is (CliException and not NoServerException) or RpcException { StatusCode: not StatusCode.Cancelled })
            {
                HasMissed |= failure is RpcException { StatusCode: StatusCode.NotFound };
                var message = failure.Reason();
                if (said.Add(message)) await Console.Error.WriteLineAsync($"error: {message}");
            }
        }

        return said.Count == 0 ? 0 : 1;
    }

    /// <param name="failed">The exit status after a failure.</param>
    public static async Task<int> Guarded(Func<Task<int>> program, int failed = 1)
    {
        try
        {
            return await program();
        }
        catch (Exception failure) when (failure is CliException or ApiException or Oci.ImageException)
        {
            await Console.Error.WriteLineAsync($"error: {failure.Message}");
            return failed;
        }
        catch (RpcException failure) when (Interruption.IsOf(failure))
        {
            return Interruption.ExitCode;
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.Cancelled)
        {
            await Console.Error.WriteLineAsync($"error: the request was interrupted{(failure.Status.Detail.Length > 0 ? $": {failure.Status.Detail}" : "")}; it may or may not have been applied");
            return failed;
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.Unimplemented)
        {
            await Console.Error.WriteLineAsync("error: the server's release is too old for this command; upgrade it (docs/upgrading.md)");
            return failed;
        }
        catch (RpcException failure)
        {
            HasMissed |= failure.StatusCode == StatusCode.NotFound;
            await Console.Error.WriteLineAsync($"error: {failure.Status.Detail}");
            return failed;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            await Console.Error.WriteLineAsync($"error: {failure.Message}");
            return failed;
        }
        catch (OperationCanceledException) when (Interruption.IsAsked)
        {
            return Interruption.ExitCode;
        }
        catch (OperationCanceledException failure)
        {
            await Console.Error.WriteLineAsync($"error: timed out or canceled: {failure.Message}");
            return failed;
        }
    }
}
