using System.Text;

namespace Orchestrator.Testing.Clusters;

/// <summary>tcpdump on the bridge <c>lan</c> of a network namespace.</summary>
public sealed class PacketCapture(string network, string file, RunningProgram tcpdump) : IAsyncDisposable
{
    public static async Task<PacketCapture> StartAsync(string network, string file)
    {
        var tcpdump = RunningProgram.Start(
            "nsenter",
            $"--net={network}",
            "tcpdump",
            "-i",
            "lan",
            "-B",
            "32768",
            "-U",
            "-Z",
            "root",
            "-w",
            file
        );
        await Eventually.HoldsAsync(
            () => tcpdump.Output.Contains("listening on", StringComparison.Ordinal),
            "tcpdump",
            () => tcpdump.Output
        );
        return new(network, file, tcpdump);
    }

    /// <summary>All packets so far, as text. A last one in cleartext to a host shows that none is still buffered.</summary>
    public async Task<string> ReadAsync(string host)
    {
        var last = $"{Guid.NewGuid()}";
        return await Eventually.GetAsync(
            async () =>
            {
                await Shell.RunAsync("nsenter", $"--net={network}", "bash", "-c", $"echo {last} >/dev/udp/{host}/9");
                var text = Encoding.Latin1.GetString(await File.ReadAllBytesAsync(file));
                return text.Contains(last, StringComparison.Ordinal) ? text : null;
            },
            "the end of the capture",
            () => tcpdump.Output
        );
    }

    public ValueTask DisposeAsync() => tcpdump.DisposeAsync();
}
