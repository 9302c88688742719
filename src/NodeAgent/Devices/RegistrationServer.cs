using System.Net.Sockets;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.NodeAgent.Devices.Protocol;
using Orchestrator.NodeAgent.Plugins;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Devices;

/// <summary>Serves kubelet.sock, at which device plugins register.</summary>
sealed partial class RegistrationServer(string directory, DevicePlugins plugins, TimeProvider time, ILogger log)
    : Registration.RegistrationBase
{
    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    string SocketPath => Path.Combine(directory, "kubelet.sock");

    /// <param name="permitted">Completes when the agent may use the directory.</param>
    public async Task RunAsync(Task permitted, CancellationToken cancel)
    {
        await permitted.WaitAsync(cancel);
        while (true)
        {
            if (await IsServedAsync(cancel))
                LogTaken(log, SocketPath);
            while (await IsServedAsync(cancel))
                await Task.Delay(CheckInterval, time, cancel);

            // A plugin registers again when its socket disappears.
            foreach (var path in Directory.GetFiles(PrivateDirectory.Make(directory)).Where(FileKinds.IsSocket))
                File.Delete(path);
            await using var server = Build();
            await server.StartAsync(cancel);
            while (File.Exists(SocketPath))
                await Task.Delay(CheckInterval, time, cancel);
        }
    }

    public override Task<Nothing> Register(RegisterRequest request, ServerCallContext context)
    {
        var problem =
            request.Endpoint.Length == 0 || request.Endpoint.Split('/').Contains("..")
                ? $"the endpoint must be a socket in {directory}"
                : plugins.Register(request.Resource, Path.Join(directory, request.Endpoint), [request.Version]);
        if (problem is null)
            return Task.FromResult(new Nothing());
        LogRejected(log, problem);
        throw new RpcException(new Status(StatusCode.InvalidArgument, problem));
    }

    WebApplication Build()
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = directory });
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.RequestHeaderEncodingSelector = AnyAuthority.For;
                kestrel.ListenUnixSocket(SocketPath, listen => listen.Protocols = HttpProtocols.Http2);
            });
        builder.Services.AddSingleton<IHostLifetime, NoSignals>().AddSingleton(this).AddGrpc();
        var server = builder.Build();
        server.MapGrpcService<RegistrationServer>();
        return server;
    }

    async Task<bool> IsServedAsync(CancellationToken cancel)
    {
        try
        {
            await using var connection = await UnixGrpc.ConnectAsync(SocketPath, cancel);
            return true;
        }
        catch (SocketException failure)
            when (failure.SocketErrorCode is SocketError.ConnectionRefused or SocketError.AddressNotAvailable)
        {
            return false;
        }
    }

    [LoggerMessage(7612, LogLevel.Warning, "device plugins can't register here while another program serves {Socket}")]
    private static partial void LogTaken(ILogger log, string socket);

    [LoggerMessage(7613, LogLevel.Warning, "a device plugin was rejected: {Problem}")]
    private static partial void LogRejected(ILogger log, string problem);
}
