using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Orchestrator.NodeAgent.Devices;
using Orchestrator.NodeAgent.Plugins;
using Orchestrator.NodeAgent.Volumes.Csi.Protocol;

namespace Orchestrator.NodeAgent.Volumes.Csi;

/// <summary>
/// The CSI drivers of this node. A driver is registered for as long as its registrar's socket is in the kubelet's
/// registry, so a restarted agent finds them all again.
/// </summary>
sealed partial class PluginRegistry(KubeletDirectory kubelet, DevicePlugins devices, TimeProvider time, ILogger log)
{
    static readonly TimeSpan ScanEvery = TimeSpan.FromMilliseconds(500),
        Retry = TimeSpan.FromSeconds(2),
        Timeout = TimeSpan.FromSeconds(10);

    readonly ConcurrentDictionary<string, Entry> _sockets = [];
    volatile bool _isKnown;

    /// <summary>Null until every socket that was there at the start has been tried.</summary>
    public IReadOnlyList<CsiPlugin>? Plugins => _isKnown ? [.. Newest().DistinctBy(plugin => plugin.Name)] : null;

    /// <exception cref="IOException">The driver is not registered.</exception>
    public CsiPlugin Get(string driver) =>
        Newest().FirstOrDefault(plugin => plugin.Name == driver)
        ?? throw new IOException(
            $"CSI driver {driver} is not registered in {kubelet.Registry}; check that its node plugin runs here"
        );

    /// <param name="registered">Called when a driver has registered.</param>
    public async Task RunAsync(Action registered, CancellationToken cancel)
    {
        if (!kubelet.IsInUse)
        {
            _isKnown = true;
            await kubelet.InUse.WaitAsync(cancel);
        }

        using PeriodicTimer timer = new(ScanEvery, time);
        try
        {
            do
            {
                Scan(registered, cancel);
                _isKnown |= _sockets.Values.All(entry => entry.IsRegistered || entry.Problem is not null);
            } while (await timer.WaitForNextTickAsync(cancel));
        }
        finally
        {
            await Task.WhenAll(_sockets.Values.Select(entry => entry.Registering))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // During a driver's upgrade two registrars may have its name.
    IEnumerable<CsiPlugin> Newest() =>
        _sockets.Values.OrderByDescending(entry => entry.Created).Select(entry => entry.Plugin).OfType<CsiPlugin>();

    void Scan(Action registered, CancellationToken cancel)
    {
        if (Sockets() is not { } found)
            return;
        foreach (var (path, entry) in _sockets)
        {
            if (
                found.GetValueOrDefault(path) != entry.Created
                && _sockets.TryRemove(path, out _)
                && entry.Plugin is { } gone
            )
                LogGone(log, gone.Name);
        }

        foreach (var (path, created) in found)
        {
            if (
                _sockets.GetOrAdd(path, _ => new Entry(created)) is
                { IsRegistered: false, Registering.IsCompleted: true } entry
            )
                entry.Registering = TryRegisterAsync(path, entry, registered, cancel);
        }
    }

    /// <summary>With their times, which tell a restarted registrar's socket from the one before.</summary>
    Dictionary<string, DateTime>? Sockets()
    {
        try
        {
            return Directory.Exists(kubelet.Registry)
                ? new DirectoryInfo(kubelet.Registry)
                    .EnumerateFiles("*", new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 })
                    .ToDictionary(file => file.FullName, file => file.LastWriteTimeUtc)
                : [];
        }
        catch (IOException e)
        {
            LogFailed(log, kubelet.Registry, e.Message);
            return null;
        }
    }

    async Task TryRegisterAsync(string path, Entry entry, Action registered, CancellationToken cancel)
    {
        try
        {
            entry.Plugin = await RegisterAsync(path, cancel);
            entry.IsRegistered = true;
            if (entry.Plugin is { } driver)
                LogRegistered(log, driver.Name, driver.Socket);
            registered();
        }
        catch (IOException e)
        {
            if (entry.Problem != e.Message)
                LogFailed(log, path, e.Message);
            entry.Problem = e.Message;
            await Task.Delay(Retry, time, cancel);
        }
    }

    /// <summary>Null for a device plugin, which may register here too.</summary>
    async Task<CsiPlugin?> RegisterAsync(string path, CancellationToken cancel)
    {
        var info = await UnixGrpc.CallAsync(
            path,
            "GetInfo",
            (channel, call) => new Registration.RegistrationClient(channel).GetInfoAsync(new(), call),
            Timeout,
            cancel
        );
        var endpoint =
            info.Endpoint.Length == 0 ? path : info.Endpoint.Replace("unix://", "", StringComparison.Ordinal);
        var problem =
            info.Type == "DevicePlugin" ? devices.Register(info.Name, endpoint, info.SupportedVersions)
            : info.Type != "CSIPlugin" ? $"plugins of type {info.Type} are not supported"
            : !DriverName().IsMatch(info.Name) ? $"\"{info.Name}\" is not a valid name of a CSI driver"
            : !info.SupportedVersions.Any(version => version.TrimStart('v').Split('.')[0] == "1")
                ? $"CSI driver {info.Name} supports no version 1.x of the specification"
            : null;

        // A driver that is not up yet is retried without a word: a registrar exits when it hears of a failure.
        var plugin =
            problem is null && info.Type == "CSIPlugin"
                ? await CsiPlugin.ConnectAsync(info.Name, endpoint, cancel)
                : null;
        problem ??= plugin?.Info.NodeId is "" ? $"CSI driver {info.Name} has no id for this node" : null;
        RegistrationStatus status = new() { PluginRegistered = problem is null, Error = problem ?? "" };
        await UnixGrpc.CallAsync(
            path,
            problem is null ? "NotifyRegistrationStatus" : $"{problem}; NotifyRegistrationStatus",
            (channel, call) => new Registration.RegistrationClient(channel).NotifyRegistrationStatusAsync(status, call),
            Timeout,
            cancel
        );
        return problem is null ? plugin : throw new IOException(problem);
    }

    // It becomes a directory's name.
    [GeneratedRegex(@"\A[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?\z")]
    private static partial Regex DriverName();

    [LoggerMessage(7300, LogLevel.Information, "CSI driver {Driver} is registered, at {Socket}")]
    private static partial void LogRegistered(ILogger log, string driver, string socket);

    [LoggerMessage(7301, LogLevel.Information, "CSI driver {Driver} has removed its registration")]
    private static partial void LogGone(ILogger log, string driver);

    [LoggerMessage(7302, LogLevel.Warning, "plugin registration at {Path} failed and is retried: {Problem}")]
    private static partial void LogFailed(ILogger log, string path, string problem);

    sealed class Entry(DateTime created)
    {
        public volatile CsiPlugin? Plugin;
        public volatile bool IsRegistered;
        public volatile string? Problem;

        public DateTime Created => created;

        public Task Registering { get; set; } = Task.CompletedTask;
    }
}
