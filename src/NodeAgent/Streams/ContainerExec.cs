using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Pods;
using Orchestrator.NodeAgent.Runtimes;
using Orchestrator.NodeAgent.Uplink;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Streams;

/// <summary>
/// A command that a user runs inside a running container, or the container's own process that a user attaches to. A command lasts no longer than somebody looks on: with a terminal that hangs up
/// then, without one it is told SIGTERM.
/// </summary>
sealed class ContainerExec(PodActions actions, ContainerAccess access)
{
    /// <summary>After the command's end its streams are looked at this often with nothing to send, in case that something it left running still writes.</summary>
    const int SilentLooks = 10;
    static readonly TimeSpan Look = TimeSpan.FromMilliseconds(100);

    /// <exception cref="InvalidOperationException">The container does not run.</exception>
    /// <exception cref="ArgumentException">The request makes no sense.</exception>
    /// <exception cref="IOException">The runtime fails.</exception>
    public async Task ServeAsync(Asker asker, PodRunner runner, ExecStart start, CancellationToken cancel)
    {
        if (start.Operation is { Process: null })
        {
            await new ContainerOperations(access, runner, start, asker, cancel).ServeAsync();
            return;
        }

        if (start.Operation is not null) start.Command.Remove(ExecStart.OperationMarker);
        using var command = await BeginAsync(runner, start, cancel);
        using SemaphoreSlim turn = new(1);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var output = command.CopyOutputAsync(SendAsync, over.Token);
        var gone = ListenAsync(asker, command, start.Stdin, over.Token);
        var exit = command.ExitAsync(cancel);
        if (await Task.WhenAny(exit, gone) == gone)
        {
            command.HangUp();
            await over.CancelAsync();
            throw new OperationCanceledException("the client disconnected");
        }

        // While something is on its way to somebody who takes it slowly, the rest waits: that is no silence.
        for (var silent = 0; silent < SilentLooks && !output.IsCompleted;)
        {
            cancel.ThrowIfCancellationRequested();
            await Task.WhenAny(output, Task.Delay(Look, cancel));
            if (turn.CurrentCount > 0)
                silent++;
        }

        await over.CancelAsync();
        await SendAsync(new ExecReply { ExitCode = await exit });

        async Task SendAsync(ExecReply reply)
        {
            await turn.WaitAsync(cancel);
            try
            {
                await asker.SendAsync(new Frame { Data = reply.ToByteString() }, cancel);
            }
            finally
            {
                turn.Release();
            }
        }
    }

    async Task<RunningCommand> BeginAsync(PodRunner runner, ExecStart start, CancellationToken cancel)
    {
        if (start.Command.Count == 0 && !start.Attach)
            throw new ArgumentException("a command is required");
        var container = AskedContainer.Of(runner.Pod, start.Container);
        var facts = runner.Facts.Of(container);
        var starts = start.Attach && facts.Stage == ContainerStage.Created && runner.Pod.IsHeldBefore(ContainerControl.Start);
        if (facts.Stage != ContainerStage.Running && !starts)
            throw new InvalidOperationException($"container {container} of pod {runner.Pod.Name} is not running: {AskedContainer.WhyNot(runner, container)}");
        var id = PodPlaces.IdOf(runner.Uid, container, facts.Instances - 1);
        if (start.Attach)
        {
            var attached = await actions.Runtime.AttachAsync(runner, id, runner.Pod.ContainerNamed(container), start.Stdin, cancel);
            if (start.Size is { Columns: > 0, Rows: > 0 } size)
                attached.Resize(size);
            if (starts)
                runner.Happened(await actions.RunAsync(new PodStep.Start(container, facts.Instances - 1), runner.Pod, runner.Facts, runner.Happened, cancel));
            return attached;
        }

        return await actions.Runtime.BeginExecAsync(id, start, cancel);
    }

    /// <summary>Hands on what the one who asked sends, and ends when they are gone.</summary>
    static async Task ListenAsync(Asker asker, RunningCommand command, bool stdin, CancellationToken cancel)
    {
        if (!stdin)
            command.EndInput();
        await foreach (var data in asker.ReceiveAsync(cancel))
        {
            var request = ExecRequest.Parser.ParseFrom(data.Span);
            if (request.PartCase == ExecRequest.PartOneofCase.Size)
                command.Resize(request.Size);
            else if (stdin)
                await command.TypeAsync(request.Stdin.Memory);
        }

        if (stdin)
            command.EndInput();
        await asker.HungUpAsync();
    }
}
