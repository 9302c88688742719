using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Testing.Clusters;

/// <summary>
/// Delays and drops what a host receives, without netem: frames for its cable are redirected into a tap device, and
/// written back later.
/// </summary>
public sealed partial class DelayLine : IAsyncDisposable
{
    // linux/if_tun.h: TUNSETIFF, and IFF_TAP with IFF_NO_PI.
    const nuint SetInterface = 0x400454ca;
    const short Tap = 0x1002;

    readonly FileStream _tap = new(
        "/dev/net/tun",
        FileMode.Open,
        FileAccess.ReadWrite,
        FileShare.ReadWrite,
        bufferSize: 0
    );
    readonly BlockingCollection<(byte[] Frame, long At)> _line = [];
    readonly Lan _lan;
    readonly string _name;
    Task _running = Task.CompletedTask;
    volatile bool _isEnding;

    DelayLine(Lan lan, string name) => (_lan, _name) = (lan, name);

    public long Frames { get; private set; }

    public long Dropped { get; private set; }

    public static async Task<DelayLine> InsertAsync(Lan lan, LanHost host, TimeSpan delay, double loss)
    {
        var name = $"d{lan.Id}{host.Cable}";
        DelayLine line = new(lan, name);
        var request = new byte[40]; // struct ifreq
        Encoding.ASCII.GetBytes(name).CopyTo(request, 0);
        BitConverter.GetBytes(Tap).CopyTo(request, 16);
        if (Control(line._tap.SafeFileHandle, SetInterface, request) != 0)
            throw new IOException($"can't create {name}: {Marshal.GetLastPInvokeErrorMessage()}");
        await Shell.RunAsync("ip", "link", "set", name, "netns", lan.Outer.Name);

        await lan.Outer.RunAsync("ip", "link", "set", name, "txqueuelen", "10000", "up");
        line._running = Task.WhenAll(
            line.Run(() => line.Receive(loss, new(host.Number))),
            line.Run(() => line.Send(delay))
        );
        await lan.Outer.RunAsync(
            "nft",
            $$"""
            table netdev {{name}} {
                chain early { type filter hook egress device "{{host.Cable}}" priority 0; meta mark != 1 fwd to "{{name}}"; }
                chain late { type filter hook ingress device "{{name}}" priority 0; meta mark set 1 fwd to "{{host.Cable}}"; }
            }
            """
        );
        return line;
    }

    public async ValueTask DisposeAsync()
    {
        _isEnding = true;
        await _lan.Outer.RunAsync("nft", "delete", "table", "netdev", _name);
        await _lan.Outer.RunAsync("ip", "link", "delete", _name);
        await _running;
        await _tap.DisposeAsync();
        _line.Dispose();
    }

    Task Run(Action loop) =>
        Task.Factory.StartNew(
            () =>
            {
                try
                {
                    loop();
                }
                catch (IOException) when (_isEnding)
                {
                    // The device is deleted.
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    void Receive(double loss, Random random)
    {
        var buffer = new byte[ushort.MaxValue];
        try
        {
            for (int length; (length = _tap.Read(buffer)) > 0; Frames++)
            {
                if (random.NextDouble() < loss)
                    Dropped++;
                else
                    _line.Add((buffer[..length], Stopwatch.GetTimestamp()));
            }
        }
        finally
        {
            _line.CompleteAdding();
        }
    }

    void Send(TimeSpan delay)
    {
        foreach (var (frame, at) in _line.GetConsumingEnumerable())
        {
            while (delay - Stopwatch.GetElapsedTime(at) is { Ticks: > 0 } left)
                Thread.Sleep((int)Math.Ceiling(left.TotalMilliseconds));
            _tap.Write(frame);
        }
    }

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, nuint request, [In, Out] byte[] argument);
}
