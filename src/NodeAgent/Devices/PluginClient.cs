using Grpc.Core;
using Orchestrator.Model.Nodes;
using Orchestrator.NodeAgent.Devices.Protocol;
using Orchestrator.NodeAgent.Plugins;

namespace Orchestrator.NodeAgent.Devices;

/// <summary>Calls one device plugin. Failures are <see cref="IOException"/>s, or of the watch <see cref="RpcException"/>s.</summary>
sealed class PluginClient(string resource, string socket)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public PluginOptions Options { get; private set; } = new();

    /// <summary>Passes on each list of devices with their health, until the plugin ends the stream.</summary>
    public async Task WatchAsync(Action<IReadOnlyDictionary<string, bool>> listed, CancellationToken cancel)
    {
        Options = await CallAsync(
            "GetDevicePluginOptions",
            (client, call) => client.GetDevicePluginOptionsAsync(new(), call),
            cancel
        );
        using var channel = UnixGrpc.Open(socket);
        using var watch = new DevicePlugin.DevicePluginClient(channel).ListAndWatch(new(), cancellationToken: cancel);
        await foreach (var list in watch.ResponseStream.ReadAllAsync(cancel))
        {
            if (list.Devices.Count > NodeDevices.MaxDevices)
                throw new IOException($"it lists {list.Devices.Count} devices; the limit is {NodeDevices.MaxDevices}");
            listed(
                list.Devices.GroupBy(device => device.Id)
                    .ToDictionary(same => same.Key, same => same.All(device => device.Health == "Healthy"))
            );
        }
    }

    public async Task<IEnumerable<string>> PreferAsync(List<string> free, long count, CancellationToken cancel)
    {
        if (!Options.HasPreferences || count == 0 || count >= free.Count)
            return [];
        Candidates candidates = new() { Available = { free }, Count = (int)count };
        var response = await CallAsync(
            "GetPreferredAllocation",
            (client, call) => client.GetPreferredAllocationAsync(new() { Containers = { candidates } }, call),
            cancel
        );
        return response.Containers.SelectMany(container => container.Ids);
    }

    public async Task<Allocation> AllocateAsync(DeviceIds ids, CancellationToken cancel)
    {
        var response = await CallAsync(
            "Allocate",
            (client, call) => client.AllocateAsync(new() { Containers = { ids } }, call),
            cancel
        );
        return response.Containers.FirstOrDefault()
            ?? throw new IOException($"the device plugin of {resource} returned no allocation");
    }

    public Task PreStartAsync(DeviceIds ids, CancellationToken cancel) =>
        Options.NeedsPreStart
            ? CallAsync("PreStartContainer", (client, call) => client.PreStartContainerAsync(ids, call), cancel)
            : Task.CompletedTask;

    Task<T> CallAsync<T>(
        string method,
        Func<DevicePlugin.DevicePluginClient, CallOptions, AsyncUnaryCall<T>> send,
        CancellationToken cancel
    ) =>
        UnixGrpc.CallAsync(
            socket,
            $"{method} of the device plugin of {resource}",
            (channel, call) => send(new(channel), call),
            Timeout,
            cancel
        );
}
