using System.Globalization;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Load.Running;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Load.Scenarios;

/// <summary>Some of everything, for long, and nothing fails on purpose: what then restarts, is taken for lost or grows does so by itself.</summary>
/// <param name="length">Of the whole.</param>
sealed class Soak(TimeSpan length) : Scenario
{
    const string Steady = "steady", Rolled = "rolled";

    /// <summary>Of so many requests two are applies, one a list and one a watch; the others are pages.</summary>
    const int Cycle = 10;

    const int Names = 50, Samples = 200;

    /// <summary>From the third quarter of the run to the last.</summary>
    const double MostGrowthPercent = 5;

    /// <summary>Memory rises and falls with the snapshots, here some forty minutes apart: in a shorter run than this, growth is told, but says nothing.</summary>
    static readonly TimeSpan Settled = TimeSpan.FromHours(8);

    static readonly TimeSpan BetweenTurns = TimeSpan.FromSeconds(5);

    readonly List<Sample> _samples = [];
    IReadOnlyList<(int Process, string Started)> _steady = [];
    int _turns, _failedTurns;

    public override string Name => "soak";

    public override string Description => "pages, applies, lists and watches beside rollouts, jobs in namespaces that come and go, logs and commands";

    public override IReadOnlyList<Stage> Stages => [Stage.Steady(20, length.TotalSeconds)];

    public override Threshold Threshold => new(0, 1000);

    public override IReadOnlyList<string> Options => ["--history-revisions", "1000"];

    public override async Task PrepareAsync(LoadedCluster cluster, CancellationToken token)
    {
        await cluster.ServeAsync(Steady, replicas: 3);
        _steady = Containers(cluster);
        await cluster.ServeAsync(Rolled, replicas: 3);
        await ApplyAsync(cluster, 0, token); // a watch has something to tell
    }

    public override async Task<Outcome> StepAsync(LoadedCluster cluster, long number, CancellationToken token)
    {
        switch (number % Cycle)
        {
            case 0 or 1:
                await ApplyAsync(cluster, number, token);
                return Outcome.Good;
            case 2:
                await cluster.Api(number).ListAsync(new ListRequest { Kind = "Pod", Namespace = "default" }, LoadedCluster.Options(token));
                return Outcome.Good;
            case 3:
                using (var watch = cluster.Api(number).Watch(new WatchRequest { Kind = "ConfigMap", Namespace = "default" }, LoadedCluster.Options(token)))
                    return await watch.ResponseStream.MoveNext(token) ? Outcome.Good : Outcome.Failed("a watch without a word");
            default:
                return await cluster.PageAsync(cluster.Cluster.Hosts[(int)(number % cluster.Cluster.Hosts.Count)], $"{(number % 2 == 0 ? Steady : Rolled)}.example", token);
        }
    }

    public override async Task MeanwhileAsync(LoadedCluster cluster, CancellationToken token)
    {
        await foreach (var ended in Task.WhenEach(TurnsAsync(cluster, token), SampleAsync(cluster.Cluster.Hosts, token))) await ended;
    }

    public override IReadOnlyList<Finding> Findings(LoadedCluster cluster)
    {
        var (hosts, said) = (cluster.Cluster.Hosts, cluster.Complaints());
        double? most = length < Settled ? null : MostGrowthPercent;
        return
        [
            new("rollouts, and as many jobs", _turns, "turns"),
            new("of them with a command that failed", _failedTurns, "turns", 0),
            new("load average of the machine", _samples.Average(sample => sample.Load), "tasks"),
            new("daemons that ended", hosts.Count(host => !host.Runs), "daemons", 0),
            new("containers that ended unasked", _steady.Except(Containers(cluster)).Count(), "containers", 0),
            new("nodes taken for lost", Lines("NodeLost") + Lines("EvictionPaused"), "nodes", 0),
            new("nodes that were not ready, and kept their pods", Lines("AgentSilent"), "nodes", 0),
            new("errors in the logs", Lines(" ERR "), "lines", 0),
            new("memory of the daemons at the end", Quarter(3, sample => sample.Kibibytes) / 1024, "MiB"),
            new("growth of their memory in the last quarter", Growth(sample => sample.Kibibytes), "%", most),
            new("growth of their descriptors in the last quarter", Growth(sample => sample.Descriptors), "%", most),
        ];

        int Lines(string with) => said.Count(line => line.Contains(with, StringComparison.Ordinal));

        double Growth(Func<Sample, double> figure) => 100 * ((Quarter(3, figure) / Quarter(2, figure)) - 1);

        double Quarter(int which, Func<Sample, double> figure) => _samples[(_samples.Count * which / 4)..(_samples.Count * (which + 1) / 4)].Average(figure);
    }

    static IReadOnlyList<(int, string)> Containers(LoadedCluster cluster) => [.. cluster.Cluster.Hosts.SelectMany(host => host.FirstProcesses())];

    static async Task ApplyAsync(LoadedCluster cluster, long number, CancellationToken token) => await cluster.Api(number).ApplyAsync(
        new ApplyRequest { Objects = { ByteString.CopyFrom(Manifests.ConfigMap($"soak-{number / Cycle % Names}", $"{number}")) }, RequestId = $"soak-{number}" }, LoadedCluster.Options(token));

    async Task TurnsAsync(LoadedCluster cluster, CancellationToken token)
    {
        for (; !token.IsCancellationRequested; _turns++)
        {
            try
            {
                await TurnAsync(cluster, $"errand-{_turns}"); // under a new name each time: whatever is remembered by name would pile up
            }
            catch (ShellException failed)
            {
                // It is counted, and the run goes on: the rest of a day still has something to tell.
                _failedTurns++;
                await Console.Error.WriteLineAsync($"  {DateTime.Now:HH:mm:ss} {failed.Message}");
            }

            await Task.Delay(BetweenTurns, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    static async Task TurnAsync(LoadedCluster cluster, string errand)
    {
        var all = cluster.Cluster;
        await all.OrchAsync("rollout", "restart", $"deployment/{Rolled}");
        await all.ApplyAsync(Manifests.Errand(errand));
        await all.OrchAsync("exec", $"deployment/{Steady}", "--", "sh", "-c", "exit");
        await all.OrchAsync("wait", "job/errand", "-n", errand, "--for", "condition=Complete", "--timeout", "180s");
        await all.OrchAsync("logs", "job/errand", "-n", errand);
        await all.OrchAsync("delete", "namespace", errand);
        await cluster.RolledOutAsync(Rolled);
    }

    async Task SampleAsync(IReadOnlyList<LanHost> hosts, CancellationToken token)
    {
        while (!token.IsCancellationRequested)
        {
            string[] daemons = [.. hosts.Where(host => host.Runs).Select(host => $"/proc/{host.ProcessId}")];
            _samples.Add(new Sample(
                Number(File.ReadAllText("/proc/loadavg"), 0),
                daemons.Sum(daemon => Number(File.ReadLines($"{daemon}/status").First(line => line.StartsWith("RssAnon:", StringComparison.Ordinal)), 1)),
                daemons.Sum(daemon => Directory.GetFileSystemEntries($"{daemon}/fd").Length)));
            await Task.Delay(length / Samples, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        static double Number(string line, int field) => double.Parse(line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[field], CultureInfo.InvariantCulture);
    }

    /// <summary>The machine's load (proc_loadavg(5)), and what all daemons hold together.</summary>
    sealed record Sample(double Load, double Kibibytes, double Descriptors);
}
