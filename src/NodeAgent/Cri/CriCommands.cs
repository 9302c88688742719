using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Contracts.Native;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Cri.Protocol;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Plugins;
using Orchestrator.NodeAgent.Runtimes;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>Runs commands in containerd's containers, and attaches to them.</summary>
sealed class CriCommands(CriClient client, NetworkNamespace home)
{
    const int MaxOutputBytes = 16 << 10;

    /// <summary>For containerd to kill a command that is out of time, and to say so.</summary>
    static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(30);

    /// <exception cref="RuntimeUnavailableException">containerd is at fault, not the container.</exception>
    public async Task<ProgramResult> RunAsync(
        string id,
        IReadOnlyList<string> command,
        TimeSpan timeout,
        CancellationToken cancel
    )
    {
        var isLimited = timeout != Timeout.InfiniteTimeSpan;
        var criId = await ResolveAsync(id, cancel);
        try
        {
            ExecSyncRequest request = new()
            {
                ContainerId = criId,
                Cmd = { command },
                Timeout = isLimited ? Math.Max(1, (long)Math.Ceiling(timeout.TotalSeconds)) : 0,
            };
            var result = await client.CallAsync(
                client.Runtime.ExecSyncAsync,
                request,
                cancel,
                isLimited ? timeout + KillTimeout : timeout
            );
            return new(result.ExitCode, (Text(result.Stdout) + Text(result.Stderr)).Trim(), Text(result.Stdout));
        }
        catch (PluginException e) when (e.Code is StatusCode.Unavailable or StatusCode.Cancelled)
        {
            throw new RuntimeUnavailableException(e);
        }
        catch (PluginException e)
        {
            await ResolveAsync(id, cancel); // a containerd that is stopping or hangs fails in many ways
            if (e.Code == StatusCode.DeadlineExceeded)
                throw new TimeoutException($"timed out after {timeout.TotalSeconds:0} s", e);
            throw;
        }
    }

    public async Task<RunningCommand> BeginAsync(string id, Contracts.ExecStart start, CancellationToken cancel)
    {
        if (start.Operation?.Process?.CalculateSize() > 0)
            throw new NotSupportedException(
                "on a node with containerd a command can't have another user, directory or environment, or detach"
            );
        ExecStreamRequest request = new()
        {
            ContainerId = await client.ResolveAsync(id, cancel),
            Cmd = { start.Command },
            Tty = start.Tty,
            Stdin = start.Stdin,
            Stdout = true,
            Stderr = !start.Tty,
        };
        var response = await client.CallAsync(client.Runtime.ExecAsync, request, cancel);
        StreamedCommand command = new(await OpenAsync(response, start.Stdin, start.Tty, cancel))
        {
            ClosesInput = !start.Tty,
        };
        if (start.Size is { Columns: > 0, Rows: > 0 } size)
            command.Resize(size);
        return command;
    }

    public async Task<RunningCommand> AttachAsync(
        string id,
        Container container,
        bool stdin,
        Func<Task<int>> exitCode,
        CancellationToken cancel
    )
    {
        AttachRequest request = new()
        {
            ContainerId = await client.ResolveAsync(id, cancel),
            Tty = container.Tty,
            Stdin = stdin && container.Stdin,
            Stdout = true,
            Stderr = !container.Tty,
        };
        var response = await client.CallAsync(client.Runtime.AttachAsync, request, cancel);
        return new StreamedCommand(await OpenAsync(response, request.Stdin, request.Tty, cancel))
        {
            ClosesInput = container is { StdinOnce: true, Tty: false },
            ExitCode = exitCode,
        };
    }

    static string Text(ByteString output) =>
        Encoding.UTF8.GetString(output.Span[..int.Min(output.Length, MaxOutputBytes)]);

    Task<SpdyConnection> OpenAsync(StreamResponse response, bool stdin, bool tty, CancellationToken cancel) =>
        SpdyConnection.OpenAsync(home, new(response.Url), StreamedCommand.StreamsOf(stdin, tty), cancel);

    async Task<string> ResolveAsync(string id, CancellationToken cancel)
    {
        try
        {
            return await client.ResolveAsync(id, cancel);
        }
        catch (PluginException e) when (e.Code != StatusCode.NotFound)
        {
            throw new RuntimeUnavailableException(e);
        }
    }
}
