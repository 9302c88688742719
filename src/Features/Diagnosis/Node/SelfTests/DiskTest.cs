using Orchestrator.Contracts.Outcomes;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.SelfTests;

/// <summary>Writes and flushes a file on each of the agent's filesystems.</summary>
sealed class DiskTest(NodeAgentOptions options, TimeProvider time)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    Task<TestFailure?>? _pending;

    public async Task<TestFailure?> RunAsync(CancellationToken cancel)
    {
        // A hung disk keeps the thread, so there is only one.
        var write = _pending is { IsCompleted: false } ? _pending : _pending = Task.Run(Write, CancellationToken.None);
        await ((Task)write).WaitAsync(Timeout, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        return write.IsCompleted
            ? await write
            : new($"a write below {options.DataDirectory} hangs for more than {Timeout.TotalSeconds} s");
    }

    TestFailure? Write()
    {
        string[] parts = [options.ClaimDirectory, options.ImageDirectory, options.LogDirectory];
        var separate = parts.Where(each =>
            new DirectoryInfo(each).LinkTarget is not null || MountTable.IsMountPoint(each)
        );
        foreach (var directory in (string[])[options.DataDirectory, options.RunDirectory, .. separate])
        {
            using var file = File.OpenHandle(
                Path.Combine(directory, ".disk-test"),
                FileMode.Create,
                FileAccess.Write,
                FileShare.ReadWrite,
                FileOptions.DeleteOnClose | FileOptions.WriteThrough
            );
            RandomAccess.Write(file, "test"u8, 0);
        }

        return null;
    }
}
