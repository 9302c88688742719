using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Orchestrator.Testing.Clusters;

/// <summary>A named network namespace, entered with nsenter: <c>ip netns exec</c> would hide the cgroups.</summary>
public sealed partial class NetworkNamespace
{
    const string Directory = "/run/netns";

    NetworkNamespace(string name) => Name = name;

    public string Name { get; }

    public string Path => System.IO.Path.Combine(Directory, Name);

    public bool Stands => File.Exists(Path);

    public static async Task<NetworkNamespace> MakeAsync(string name)
    {
        var made = new NetworkNamespace(name);
        await Shell.RunAsync("ip", "netns", "add", name);
        await made.RunAsync("ip", "link", "set", "lo", "up");
        return made;
    }

    /// <summary>The command line that runs a command in here; the process keeps its id.</summary>
    public IReadOnlyList<string> Enter(params IReadOnlyList<string> command) => ["nsenter", $"--net={Path}", .. command];

    /// <exception cref="ShellException">The command failed.</exception>
    public Task<ShellResult> RunAsync(params IReadOnlyList<string> command) => Shell.RunAsync(Enter(command));

    public Task<ShellResult> TryAsync(params IReadOnlyList<string> command) => Shell.TryAsync(Enter(command));

    /// <summary>The kernel's name for it, as the links in /proc/PID/ns show it.</summary>
    public async Task<string> IdAsync() => (await RunAsync("readlink", "/proc/self/ns/net")).Output.Trim();

    /// <summary>A connection of this process from in here: a socket stays in the namespace that it was made in (network_namespaces(7)).</summary>
    public Task<Socket> ConnectAsync(IPEndPoint to, CancellationToken cancel = default) => ConnectAsync(to, SocketType.Stream, cancel);

    /// <summary>The same for TCP or UDP.</summary>
    public async Task<Socket> ConnectAsync(IPEndPoint to, SocketType type, CancellationToken cancel)
    {
        var socket = await NewSocketAsync(to.AddressFamily, type);
        try
        {
            await socket.ConnectAsync(to, cancel);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>A socket of this process that belongs to this namespace.</summary>
    public Task<Socket> NewSocketAsync(AddressFamily family, SocketType type) => Task.Run(() =>
    {
        // The thread must leave before its task completes: a pool thread that it started in there would inherit the namespace, as would the processes of other tests.
        using var own = File.OpenHandle("/proc/thread-self/ns/net");
        using var target = File.OpenHandle(Path);
        Switch(target);
        try
        {
            return type == SocketType.Stream ? new Socket(family, type, ProtocolType.Tcp) { NoDelay = true } : new Socket(family, type, ProtocolType.Udp);
        }
        finally
        {
            Switch(own);
        }

        void Switch(SafeHandle to)
        {
            if (SetNamespace((int)to.DangerousGetHandle(), NetworkOnly) != 0) throw new IOException($"setns for {Path}: errno {Marshal.GetLastPInvokeError()}");
        }
    });

    /// <summary>What makes the connections of a client in here.</summary>
    /// <param name="always">Where all of them go, whatever the name in a request; null for the address in it.</param>
    public SocketsHttpHandler Handler(IPAddress? always = null) => new()
    {
        UseProxy = false,
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(5),
        ConnectCallback = async (context, token) => new NetworkStream(await ConnectAsync(new IPEndPoint(always ?? IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port), token), ownsSocket: true),
    };

    public Task DeleteAsync() => Shell.RunAsync("ip", "netns", "delete", Name);

    const int NetworkOnly = 0x40000000; // CLONE_NEWNET

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(int handle, int kind);
}
