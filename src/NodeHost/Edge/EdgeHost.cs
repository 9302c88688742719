using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.NodeAgent.Networking.Names;
using Orchestrator.NodeAgent.Networking.Vip;
using Orchestrator.NodeHost.Hosting;
using Serilog.Extensions.Logging;

namespace Orchestrator.NodeHost.Edge;

/// <summary>The edge process: runs the ingress, the node's DNS server and the virtual IP, detached from the daemon that started it.</summary>
static class EdgeHost
{
    static readonly TimeSpan SocketCheckInterval = TimeSpan.FromSeconds(2);

    /// <summary>Reads its settings from standard input and serves until it is signalled.</summary>
    /// <param name="startIngress">Called if the settings have an ingress.</param>
    /// <param name="beforeReady">Runs when everything has started.</param>
    public static async Task<int> RunAsync(
        Func<EdgeSettings, ListenerSet, Serilog.ILogger, Task<IEdgeIngress>> startIngress,
        Action? beforeReady = null
    )
    {
        if (!Console.IsInputRedirected)
            throw new StartException(
                "the edge process is started by orchd itself; run `orchd server`, `orchd agent` or `orchd ingress`"
            );
        Libc.Check(Libc.Setsid(), "setsid");
        using StreamReader input = new(Console.OpenStandardInput());
        var json = await input.ReadToEndAsync();
        var settings = EdgeSettings.Parse(json);
        OutcomeLog outcomes = new(TimeProvider.System);
        using LogPipe pipe = new(Logs.FormatterOf(settings.LogFormat));
        await using var log = Logs.Configure(settings.Name, settings.Verbose)
            .WriteTo.Sink(pipe)
            .WriteTo.Sink(new OutcomeSink(outcomes))
            .CreateLogger();
        using SerilogLoggerFactory logs = new(log);

        using var predecessor = await ControlSocket.RequestAsync(
            settings.DataDirectory,
            ControlSocket.Listeners,
            ControlSocket.Timeout,
            CancellationToken.None
        );
        ListenerSet listeners = new(
            predecessor?.Descriptors ?? [],
            settings.Vip is null ? null : IPAddress.Parse(settings.Vip.Address)
        );
        using var heartbeats = settings.Vip is null ? null : EdgeVip.OpenHeartbeats(settings.Vip, listeners);
        using CancellationTokenSource stopping = new();
        var dns = settings.Dns
            ? NodeDns.RunAsync(
                settings.RunDirectory,
                listeners.Open,
                outcomes,
                AlignedTime.Instance,
                logs.CreateLogger(nameof(NodeDns)),
                stopping.Token
            )
            : null;
        await using var ingress = settings.Ingress is null ? null : await startIngress(settings, listeners, log);
        listeners.CloseInheritedExcept([]);
        beforeReady?.Invoke();
        await using var collector = IdleCollector.Start(AlignedTime.Instance, () => true);

        TaskCompletionSource terminated = new(TaskCreationOptions.RunContinuationsAsynchronously),
            replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using var onTerminate = Catch(PosixSignal.SIGTERM, terminated);
        using var onInterrupt = Catch(PosixSignal.SIGINT, terminated);
        using var onReplaced = Catch((PosixSignal)EdgeProcesses.ReplacedSignal, replaced);
        var vip = (settings.Vip, heartbeats) is ({ } options, { } socket)
            ? new VipHolder(
                settings.Name,
                options,
                socket,
                ingress?.VipTraffic,
                outcomes,
                TimeProvider.System,
                logs.CreateLogger(nameof(VipHolder))
            )
            : null;
        using var control = ControlSocket.Listen(settings.DataDirectory);
        var serving = ServeAsync(control, HandleAsync, log, stopping.Token);
        await using (var output = Console.OpenStandardOutput())
            await output.WriteAsync("ready\n"u8.ToArray());
        pipe.ReplaceStandardStreams();

        Task?[] endings =
        [
            terminated.Task,
            replaced.Task,
            serving,
            dns,
            ingress?.Failed,
            vip?.Running,
            SocketRemovedAsync(settings.DataDirectory, log),
        ];
        var first = await Task.WhenAny(endings.OfType<Task>());
        if (vip is not null)
            await vip.StopAsync(
                first == replaced.Task ? await EdgeVip.ExitForSuccessorAsync(settings) : VipExit.HandOver
            );
        heartbeats?.Dispose();
        await stopping.CancelAsync();
        if (ingress is not null)
            await ingress.StopAsync(hasSuccessor: first == replaced.Task);
        await Task.WhenAll(first, dns ?? Task.CompletedTask);
        return 0;

        string Exchange(string daemons)
        {
            ingress?.Outcomes.Relay(OutcomeReport.Parser.ParseFrom(ByteString.FromBase64(daemons)));
            return outcomes.Report().ToByteString().ToBase64();
        }

        async Task<(string, IReadOnlyList<SafeHandle>)> HandleAsync(string request) =>
            request switch
            {
                ControlSocket.Status => (json, [pipe.ReadEnd]),
                ControlSocket.Listeners => ("", listeners.Descriptors()),
                _ when request.StartsWith(ControlSocket.Outcomes, StringComparison.Ordinal) => (
                    Exchange(request[ControlSocket.Outcomes.Length..]),
                    []
                ),
                _ when ingress is not null && request.StartsWith(ControlSocket.Metrics, StringComparison.Ordinal) => (
                    await ingress.ScrapeAsync(request[ControlSocket.Metrics.Length..]),
                    []
                ),
                _ when vip is not null && request.StartsWith(ControlSocket.Vip, StringComparison.Ordinal) => (
                    EdgeVip.Respond(vip, request),
                    []
                ),
                _ => throw new InvalidOperationException($"unknown request '{request}'"),
            };
    }

    static PosixSignalRegistration Catch(PosixSignal signal, TaskCompletionSource received) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            received.TrySetResult();
        });

    static async Task ServeAsync(
        Socket control,
        Func<string, Task<(string, IReadOnlyList<SafeHandle>)>> handle,
        Serilog.ILogger log,
        CancellationToken stopping
    )
    {
        using var closing = stopping.Register(control.Dispose);
        while (true)
            _ = RespondAsync(await control.AcceptAsync(stopping));

        async Task RespondAsync(Socket client)
        {
            try
            {
                await ControlSocket.RespondAsync(client, handle);
            }
            catch (Exception failure)
            {
                log.Warning("A request to the edge process failed: {Problem}", failure.Message);
            }
        }
    }

    // With its data directory deleted, no orchd could find this process again, and it would hold its ports until a reboot.
    static async Task SocketRemovedAsync(string dataDirectory, Serilog.ILogger log)
    {
        var path = ControlSocket.PathIn(dataDirectory);
        using PeriodicTimer timer = new(SocketCheckInterval, AlignedTime.Instance);
        while (File.Exists(path))
            await timer.WaitForNextTickAsync();
        log.Warning("The edge process stops because {Path} was removed", path);
    }
}
