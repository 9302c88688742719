using System.Collections.Concurrent;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Model.Nodes;
using Orchestrator.NodeAgent.Supervision;

namespace Orchestrator.NodeAgent.Devices;

/// <summary>Watches the registered device plugins. A new registration of a resource replaces the previous one.</summary>
sealed partial class DevicePlugins(DeviceInventory inventory, LoopSupervisor supervisor, TimeProvider time, ILogger log)
{
    const string Version = "v1beta1";

    static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(2);

    readonly Channel<(string Resource, string Socket)> _registrations = Channel.CreateUnbounded<(string, string)>();
    readonly ConcurrentDictionary<string, PluginClient> _connected = [];

    /// <summary>Null unless the plugin is connected and has listed its devices.</summary>
    public PluginClient? Find(string resource) => _connected.GetValueOrDefault(resource);

    /// <returns>Why the plugin is rejected; null if it is accepted.</returns>
    public string? Register(string resource, string socket, IEnumerable<string> versions)
    {
        if (!versions.Contains(Version))
            return $"only version {Version} of the device plugin API is supported";
        if (!NodeDevices.IsExtendedResource(resource) || resource == Model.Pods.ResourceNames.GpuMilli)
            return $"\"{resource}\" is not a valid name for a device plugin's resource";
        if (inventory.Find(resource) is null && inventory.Report().Count() >= NodeDevices.MaxResources)
            return $"a node can have at most {NodeDevices.MaxResources} resources of device plugins";
        _registrations.Writer.TryWrite((resource, socket));
        return null;
    }

    /// <param name="changed">Called when devices or their health have changed.</param>
    public async Task RunAsync(Action changed, CancellationToken cancel)
    {
        inventory.RequireIntact();
        Dictionary<string, (CancellationTokenSource Stop, Task Task)> watches = [];
        try
        {
            await foreach (var (resource, socket) in _registrations.Reader.ReadAllAsync(cancel))
            {
                await StopAsync(resource);
                LogRegistered(log, resource, socket);
                CancellationTokenSource stop = new();
                var watch = (CancellationToken token) => WatchAsync(resource, socket, changed, token);
                watches[resource] = (stop, supervisor.RunAsync("device watch", watch, stop.Token));
            }
        }
        finally
        {
            foreach (var resource in watches.Keys.ToList())
                await StopAsync(resource);
        }

        async Task StopAsync(string resource)
        {
            if (!watches.Remove(resource, out var watch))
                return;
            await watch.Stop.CancelAsync();
            await watch.Task;
            watch.Stop.Dispose();
        }
    }

    async Task WatchAsync(string resource, string socket, Action changed, CancellationToken cancel)
    {
        PluginClient plugin = new(resource, socket);
        string? logged = null;
        while (true)
        {
            var problem = "it ended the stream";
            try
            {
                await plugin.WatchAsync(Listed, cancel);
            }
            catch (Exception failure) when (failure is IOException or RpcException)
            {
                cancel.ThrowIfCancellationRequested();
                problem = failure.Message;
            }
            finally
            {
                _connected.TryRemove(resource, out _);
                inventory.Lose(resource);
            }

            if (problem != logged)
                LogLost(log, resource, logged = problem);
            await Task.Delay(ReconnectDelay, time, cancel);
        }

        void Listed(IReadOnlyDictionary<string, bool> health)
        {
            var before = inventory.Find(resource)?.Health.ToHashSet();
            inventory.Update(resource, health);
            (_connected[resource], logged) = (plugin, null);

            // Some plugins repeat their list every few seconds.
            if (before?.SetEquals(health) != true)
                changed();
        }
    }

    [LoggerMessage(7610, LogLevel.Information, "the device plugin of {Resource} is registered, at {Socket}")]
    private static partial void LogRegistered(ILogger log, string resource, string socket);

    [LoggerMessage(7611, LogLevel.Warning, "the device plugin of {Resource} is unavailable: {Problem}")]
    private static partial void LogLost(ILogger log, string resource, string problem);
}
