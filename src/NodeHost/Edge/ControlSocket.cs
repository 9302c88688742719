using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeHost.Edge;

/// <summary>
/// The Unix socket of the current edge process. A request is one line; the response is descriptors, then text until the
/// connection closes. Different releases talk to each other here, so requests may be added and never changed.
/// </summary>
static class ControlSocket
{
    /// <summary>Responds with the settings as JSON and the read end of the log pipe.</summary>
    public const string Status = "status";

    /// <summary>Responds with the listening sockets.</summary>
    public const string Listeners = "listeners";

    /// <summary>Followed by a scraper's Accept header; responds with the metrics in that format.</summary>
    public const string Metrics = "metrics ";

    /// <summary>Followed by the daemon's health as a number; responds with a <c>VipStatus</c> in base64.</summary>
    public const string Vip = "vip ";

    /// <summary>Followed by an <c>OutcomeReport</c> in base64 for the ingress to pass on; responds with one for the daemon to pass on.</summary>
    public const string Outcomes = "outcomes ";

    const string FileName = "edge.sock";

    const int SolSocket = 1,
        SoPeercred = 17;

    /// <summary>A process that takes longer is hung, unless it uses the CPU.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    // Not in the run directory: an ingress without an agent needs none, and may be unable to write there.
    public static string PathIn(string dataDirectory) => Path.Combine(dataDirectory, FileName);

    /// <summary>Listens, and atomically takes the name over from the previous edge process.</summary>
    public static Socket Listen(string dataDirectory)
    {
        var fresh = $"{FileName}.new";
        var path = Path.Combine(dataDirectory, fresh);
        File.Delete(path);
        using var directory = Open(dataDirectory);
        Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(Address(directory, fresh));
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        socket.Listen();
        File.Move(path, PathIn(dataDirectory), overwrite: true);
        return socket;
    }

    public static async Task RespondAsync(
        Socket client,
        Func<string, Task<(string Text, IReadOnlyList<SafeHandle> Descriptors)>> handle
    )
    {
        await using NetworkStream stream = new(client, ownsSocket: true);
        using StreamReader reader = new(stream);
        if (await reader.ReadLineAsync() is not { } request)
            return;
        var (text, descriptors) = await handle(request);
        DescriptorPassing.Send(client, descriptors);
        await stream.WriteAsync(Encoding.UTF8.GetBytes(text));
    }

    /// <returns>Null if no edge process listens, or it exits meanwhile.</returns>
    /// <exception cref="TimeoutException">It is hung.</exception>
    public static async Task<ControlResponse?> RequestAsync(
        string dataDirectory,
        string request,
        TimeSpan timeout,
        CancellationToken cancel
    )
    {
        if (!File.Exists(PathIn(dataDirectory)))
            return null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        using var directory = Open(dataDirectory);
        using Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(Address(directory, FileName), limit.Token);
            var process = new byte[sizeof(int)]; // the first field of struct ucred
            socket.GetRawSocketOption(SolSocket, SoPeercred, process);
            await socket.SendAsync(Encoding.UTF8.GetBytes(request + "\n"), limit.Token);
            if (await DescriptorPassing.ReceiveAsync(socket, limit.Token) is not { } descriptors)
                return null;
            using StreamReader reader = new(new NetworkStream(socket));
            return new(BitConverter.ToInt32(process), await reader.ReadToEndAsync(limit.Token), descriptors);
        }
        catch (SocketException gone)
            when (gone.SocketErrorCode
                    is SocketError.ConnectionRefused
                        or SocketError.ConnectionReset
                        or SocketError.Shutdown
                        or SocketError.AddressNotAvailable
            )
        {
            return null;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new TimeoutException($"the edge process did not respond within {timeout.TotalSeconds} s");
        }
    }

    static SafeFileHandle Open(string directory) =>
        Libc.Own(Libc.Open(directory, Libc.OPath | Libc.OCloexec, 0), $"open {directory}");

    // A socket's address has at most 107 bytes, and the data directory's path may be longer.
    static UnixDomainSocketEndPoint Address(SafeFileHandle directory, string name) =>
        new($"/proc/self/fd/{directory.DangerousGetHandle()}/{name}");
}

sealed record ControlResponse(int Process, string Text, IReadOnlyList<SafeFileHandle> Descriptors) : IDisposable
{
    public void Dispose()
    {
        foreach (var descriptor in Descriptors)
            descriptor.Dispose();
    }
}
