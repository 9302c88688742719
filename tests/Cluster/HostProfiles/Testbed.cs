using System.Collections.Concurrent;
using System.Diagnostics;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.HostProfiles;

/// <summary>Two hosts with a stack of profiles, their router, and the report of the steps that ran on them.</summary>
sealed class Testbed : IAsyncDisposable
{
    static readonly TimeSpan Deadline = TimeSpan.FromSeconds(
        int.TryParse(Environment.GetEnvironmentVariable("ORCH_PROFILE_TIMEOUT"), out var seconds) ? seconds : 150
    );

    readonly string[] _names;
    readonly ConcurrentQueue<string> _report = new();
    readonly Stopwatch _elapsed = Stopwatch.StartNew();
    string _step = "set-up";

    Testbed(Lan lan, HostProfile[] profiles)
    {
        Lan = lan;
        _names = [.. profiles.Select(profile => profile.Name)];
        Reloads = profiles.Any(profile => profile.Reloads);
        Router = new(lan, 254, lan.Outer, [.. lan.Hosts.Select(host => host.Namespace.Path)]);
        Hosts = [.. lan.Hosts.Select(host => new Machine(lan, host.Number, host.Namespace))];
    }

    public Lan Lan { get; }

    public Machine Router { get; }

    public IReadOnlyList<Machine> Hosts { get; }

    public bool Reloads { get; }

    /// <summary>Sets the profiles up, runs a test, and writes artifacts/host-profiles/REPORT.log.</summary>
    public static async Task RunAsync(string stack, string report, Func<Testbed, Task> test)
    {
        var profiles = HostProfile.Parse(stack);
        var path = $"{Directory.CreateDirectory(RepoRoot.Below("artifacts", "host-profiles")).FullName}/{report}.log";
        await using var bed = new Testbed(await Lan.MakeAsync(hosts: 2), profiles);
        try
        {
            await bed.Router.RunAsync(["set_up_router", .. bed._names]);
            await bed.OnHostsAsync(["set_up_host", .. bed._names]);
            await bed.VerifyNeighboursAsync("before orchd");
            await test(bed);
            bed.Step("passed");
        }
        catch (Exception failure)
        {
            bed.Note($"FAILED: {bed._step}\n{failure.Message}");
            foreach (var machine in bed.Hosts.Append(bed.Router))
                bed.Note(await machine.TryAsync("dump"));
            throw new InvalidOperationException($"{stack} failed at \"{bed._step}\"; see {path}", failure);
        }
        finally
        {
            await File.WriteAllLinesAsync(path, bed._report);
        }
    }

    public void Step(string name) => Note($"== {_elapsed.Elapsed.TotalSeconds:F1} s: {_step = name}");

    public void Note(string text) => _report.Enqueue(text);

    public ShellResult Note(ShellResult result)
    {
        Note($"$ {result.Command}\n{result.Output}{result.Error}");
        return result;
    }

    public Task OnHostsAsync(params string[] command) => Task.WhenAll(Hosts.Select(host => host.RunAsync(command)));

    public Task VerifyNeighboursAsync(string when)
    {
        Step($"other programs work {when}");
        return Task.WhenAll(
            Hosts
                .Select(host => RetryAsync(() => host.TryAsync(["verify_host", .. _names])))
                .Append(RetryAsync(() => Router.TryAsync(["verify_from_router", .. _names])))
        );
    }

    public async Task ReloadAsync()
    {
        Step("reload of other programs");
        await OnHostsAsync(["hook", "reload_firewall", .. _names]);
        await OnHostsAsync(["hook", "reload", .. _names]);
        await VerifyNeighboursAsync("after their reload");
    }

    /// <summary>Repeats a command until it succeeds. Gives up early if an orchd has exited.</summary>
    public async Task<ShellResult> RetryAsync(Func<Task<ShellResult>> command, Func<ShellResult, bool>? accepts = null)
    {
        var waited = Stopwatch.StartNew();
        ShellResult? last = null;
        return await Eventually.SparinglyAsync(
            async () =>
            {
                last = await command();
                if (last.ExitCode == 0 && accepts?.Invoke(last) != false)
                    return last;
                foreach (var host in Hosts)
                    Assert.False(
                        (await host.TryAsync("has_exited", "orchd")).ExitCode == 0,
                        $"orchd exited on machine {host.Number}"
                    );
                return waited.Elapsed < Deadline ? null : throw new ShellException(last);
            },
            _step,
            () => $"{last}"
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in Hosts.Append(Router))
            await machine.DisposeAsync();

        // Docker's cgroups, and those of a failed run. Lan reports any that stay.
        var groups = Directory
            .GetDirectories("/sys/fs/cgroup")
            .Append("/sys/fs/cgroup")
            .Select(root => root + Lan.CgroupRoot);
        foreach (var group in groups.Where(Directory.Exists))
            await Shell.TryAsync("find", group, "-type", "d", "-delete");
        await Lan.DisposeAsync();
    }
}
