using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.HostProfiles;

/// <summary>A network namespace with its own files and processes (boot.sh), so that daemons run with their defaults.</summary>
sealed partial class Machine(Lan lan, int number, NetworkNamespace network, params string[] neighbours)
    : IAsyncDisposable
{
    readonly RunningProgram _unshare = RunningProgram.Start(
        network.Enter([
            .. "unshare --pid --mount --uts --ipc --kill-child".Split(' '),
            $"{HostProfile.Folder}/boot.sh",
            lan.Directory,
            $"{number}",
            $"{lan.CgroupRoot}/h{number}",
            Programs.Orchd,
            .. neighbours,
        ])
    );

    public int Number => number;

    /// <summary>The address that the profiles chose for the cluster.</summary>
    public string Address => File.ReadAllText($"{lan.Directory}/advertised.{number}").Trim();

    public string DataDirectory => $"{lan.Directory}/machine{number}/var/lib/orchd";

    int? Init =>
        !_unshare.HasEnded && Booted().Match(_unshare.Output) is { Success: true } match
            ? int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)
            : null;

    /// <summary>Runs a program, or a function of machine.sh.</summary>
    public async Task<ShellResult> TryAsync(params IReadOnlyList<string> command)
    {
        await Eventually.HoldsAsync(() => Init is not null || _unshare.HasEnded, "the boot", () => _unshare.Output);
        var init = Init ?? throw new IOException($"machine {number} is down: {_unshare.Output}");
        var result = await Shell.TryAsync([
            "nsenter",
            $"--target={init}",
            "-p",
            "-m",
            "-u",
            "-i",
            "-n",
            $"{HostProfile.Folder}/machine.sh",
            .. command,
        ]);
        return result with { Command = $"machine {number}: {string.Join(' ', command)}" };
    }

    public async Task<ShellResult> RunAsync(params IReadOnlyList<string> command) =>
        (await TryAsync(command)).Succeeded();

    public async Task<IReadOnlyList<string>> SnapshotAsync() => (await RunAsync("snapshot")).Lines;

    /// <summary>Ignores the order, which other programs change when they reload.</summary>
    public async Task AssertNetworkAsync(IReadOnlyList<string> expected)
    {
        var added = (await SnapshotAsync()).ToList();
        var removed = expected.Where(line => !added.Remove(line)).ToList();
        string[] changes = [.. removed.Select(line => $"- {line}"), .. added.Select(line => $"+ {line}")];
        Assert.True(changes.Length == 0, $"the network of machine {number} changed:\n{string.Join('\n', changes)}");
    }

    public async ValueTask DisposeAsync()
    {
        // unshare outlives process 1, which outlives all others (pid_namespaces(7)).
        if (Init is { } init)
        {
            Signals.Send(init, RunningProgram.Kill);
            await _unshare.EndedAsync(TimeSpan.FromMinutes(1));
        }

        await _unshare.DisposeAsync();
    }

    [GeneratedRegex(@"booted as (\d+)\.")]
    private static partial Regex Booted();
}
