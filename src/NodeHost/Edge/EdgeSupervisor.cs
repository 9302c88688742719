using System.ComponentModel;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.NodeHost.Edge;

/// <summary>The daemon's side of the edge process: adopts, starts or replaces it, and restarts it when it exits or hangs.</summary>
sealed class EdgeSupervisor : IAsyncDisposable
{
    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    /// <summary>The least time between two restarts.</summary>
    static readonly TimeSpan RestartInterval = TimeSpan.FromSeconds(1);

    /// <summary>Its libraries are looked at in every so many checks: once a minute.</summary>
    const int ChecksPerLibraryCheck = 6;

    /// <summary>Four minutes, which is less than systemd waits for a start.</summary>
    const int MaxBusyTimeouts = 8;

    readonly string _directory;
    readonly EdgeSettings? _settings;
    readonly Serilog.ILogger _log;
    readonly OutcomeLog _outcomes;

    /// <summary>Without an agent or a server, only the ingress has a stream to report on.</summary>
    readonly bool _isIngressOnly;
    readonly CancellationTokenSource _stopping = new();
    readonly PosixSignalRegistration _onInterrupt;
    readonly bool _wasRunning;
    readonly Task _supervising;
    volatile Task _exited = Task.CompletedTask;
    volatile bool _interrupted;
    bool _daemonStarted;
    int _checks;

    /// <summary>The current edge process; 0 while none is known.</summary>
    int _process;

    /// <summary>Why the edge process was outdated at the last look, and at its start, which no replacement would fix.</summary>
    string? _outdated,
        _outdatedAtStart;

    /// <param name="podNetwork">
    /// If given, the edge process starts only after it. Until then the ingress could reach no pod, and a closed port
    /// sends clients to another machine.
    /// </param>
    public EdgeSupervisor(NodeSettings settings, Task? podNetwork, Serilog.ILogger log)
    {
        (_directory, _settings, _log) = (settings.DataDirectory, EdgeSettings.Of(settings), log);
        (_outcomes, _isIngressOnly) = (settings.Outcomes, !settings.Agent && !settings.Server);
        // Runs before the command line's own handler, which blocks: the last one registered is called first.
        _onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => _interrupted = true);
        _process = EdgeProcesses.Find(_directory).FirstOrDefault();
        _wasRunning = _process != 0;
        Started =
            _settings is null || podNetwork is not null
                ? EdgeProcesses.StopAsync(_directory)
                : Task.Run(() => EnsureAsync(_settings, _stopping.Token));
        _supervising = _settings is null ? Task.CompletedTask : SuperviseAsync(_settings, podNetwork, _stopping.Token);
    }

    /// <summary>Completes when the edge process serves or is deferred, or fails with the reason.</summary>
    public Task Started { get; }

    /// <summary>False while a needed edge process is not running.</summary>
    public bool IsReady => _settings is null || !_exited.IsCompleted;

    /// <summary>From now on the edge process outlives this daemon. A failed start leaves none behind that was not there before.</summary>
    public void DaemonStarted() => _daemonStarted = true;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _supervising;
        if (_interrupted || !(_daemonStarted || _wasRunning))
            await EdgeProcesses.StopAsync(_directory);
        else if (!_exited.IsCompleted)
            _log.Information("The edge process keeps running; `orchd stop-edge` stops it");
        _onInterrupt.Dispose();
        _stopping.Dispose();
    }

    async Task SuperviseAsync(EdgeSettings settings, Task? podNetwork, CancellationToken stopping)
    {
        await Started.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the daemon's start reports it
        if (podNetwork is not null)
        {
            _log.Information("The edge process starts once this node is admitted and has its pod network");
            await podNetwork.WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        while (Started.IsCompletedSuccessfully && !stopping.IsCancellationRequested)
        {
            await _exited.WaitAsync(CheckInterval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                stopping.ThrowIfCancellationRequested();
                if (!_exited.IsCompleted)
                {
                    var own = _isIngressOnly ? _outcomes.Report().ToByteString().ToBase64() : "";
                    using var response = await RequestAsync(ControlSocket.Outcomes + own, stopping);
                    if (response is not null)
                        _outcomes.Relay(OutcomeReport.Parser.ParseFrom(Convert.FromBase64String(response.Text)));
                    if (response is not null && ++_checks % ChecksPerLibraryCheck == 0)
                        await RenewAsync(settings, response.Process, stopping);
                    continue;
                }

                if (_exited != Task.CompletedTask) // it has run before
                    _log.Warning("The edge process has exited and is restarted");
                await EnsureAsync(settings, stopping);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                _log.Error("The edge process can't be restarted, which is retried: {Problem}", failure.Message);
            }

            await Task.Delay(RestartInterval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // At the second look, when the update has probably ended. New program files are left to a new daemon.
    async Task RenewAsync(EdgeSettings settings, int process, CancellationToken cancel)
    {
        var before = _outdated;
        _outdated = WhyOutdated(process);
        if (
            _outdated is { } reason
            && reason == before
            && reason != _outdatedAtStart
            && EdgeSettings.ProgramStamp() == settings.Program
        )
            await ReplaceAsync(settings, process, reason, cancel);
    }

    string? WhyOutdated(int process)
    {
        try
        {
            var started = File.GetLastWriteTimeUtc(ControlSocket.PathIn(_directory));
            return ReplacedLibraries.Find(process, started) is { } library ? $"{library} was updated" : null;
        }
        catch (Exception unread) when (unread is IOException or UnauthorizedAccessException)
        {
            return "its libraries can't be inspected";
        }
    }

    async Task EnsureAsync(EdgeSettings settings, CancellationToken cancel)
    {
        var running = await RequestAsync(ControlSocket.Status, cancel);
        if (running is null)
            await EdgeProcesses.StopAsync(_directory); // any that is left may hold ports, and can't hand them over
        else
            Attach(running);

        if (running?.Text != settings.ToJson())
            await ReplaceAsync(settings, running?.Process, "the program or its settings have changed", cancel);
        else if (WhyOutdated(running.Process) is { } reason)
            await ReplaceAsync(settings, running.Process, reason, cancel);
        else
            _log.Information("Adopted the edge process {Process}", running.Process);
    }

    async Task ReplaceAsync(EdgeSettings settings, int? previous, string reason, CancellationToken cancel)
    {
        var started = await StartAsync(settings, cancel);
        Attach(started);
        _outdated = _outdatedAtStart = WhyOutdated(started.Process);
        if (previous is null)
            _log.Information("Started the edge process {Process}", started.Process);
        else
            _log.Information(
                "Replaced the edge process {Previous} by {Process}: {Reason}",
                previous,
                started.Process,
                reason
            );
    }

    /// <summary>Follows this one's log, and has all others drain: its predecessor, and any that a killed daemon was starting.</summary>
    void Attach(ControlResponse edge)
    {
        (_process, _exited) = (edge.Process, LogPipe.CopyAsync(edge.Descriptors[0]));
        foreach (var other in EdgeProcesses.Find(_directory).Where(process => process != edge.Process))
            EdgeProcesses.Signal(other, EdgeProcesses.ReplacedSignal);
    }

    async Task<ControlResponse> StartAsync(EdgeSettings settings, CancellationToken cancel)
    {
        try
        {
            var (process, error) = await EdgeProcesses.StartAsync(settings, cancel);
            var status = await RequestAsync(ControlSocket.Status, cancel);
            if (status?.Process == process)
                return status;
            status?.Dispose();
            throw new StartException(
                error.StartsWith("orchd: ", StringComparison.Ordinal)
                    ? error["orchd: ".Length..].Trim()
                    : $"the edge process exited while it started; if it says nothing here, `dmesg` may show a lack of memory. {error}".Trim()
            );
        }
        catch (Win32Exception failure)
        {
            throw new StartException(
                $"the edge process can't be started: {failure.Message}; check the installation in {AppContext.BaseDirectory}"
            );
        }
    }

    /// <returns>Null if none runs, or it was hung and has been killed.</returns>
    async Task<ControlResponse?> RequestAsync(string request, CancellationToken cancel)
    {
        for (var timeouts = 1; ; timeouts++)
        {
            var before = EdgeProcesses.CpuTime(_process);
            try
            {
                return await ControlSocket.RequestAsync(_directory, request, ControlSocket.Timeout, cancel);
            }
            catch (TimeoutException) when (IsBusy(EdgeProcesses.CpuTime(_process) - before, timeouts))
            {
                _log.Warning("The edge process is too busy to respond; waiting for it");
            }
            catch (TimeoutException hung)
            {
                _log.Error("Killing the edge process: {Problem}", hung.Message);
                await EdgeProcesses.StopAsync(_directory, Libc.SigKill);
                return null;
            }
        }
    }

    /// <summary>One that works still serves some requests, and its successor would meet the same load. One that spins is killed in the end.</summary>
    /// <param name="cpuTime">Used during the last timeout.</param>
    internal static bool IsBusy(TimeSpan cpuTime, int timeouts) =>
        cpuTime >= ControlSocket.Timeout / 30 && timeouts < MaxBusyTimeouts;
}
