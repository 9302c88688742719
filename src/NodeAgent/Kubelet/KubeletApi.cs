using System.Text;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Pods;
using Orchestrator.NodeAgent.Supervision;

namespace Orchestrator.NodeAgent.Kubelet;

/// <summary>Computes the responses of the kubelet's endpoints for authorized requests. Idle while nobody asks.</summary>
sealed class KubeletApi(
    NodeAgentOptions options,
    AgentPods pods,
    PodStorage storage,
    DirectorySizes sizes,
    LoopSupervisor supervisor,
    TimeProvider time
) : IDisposable
{
    /// <summary>Of the time over which CPU rates are taken.</summary>
    static readonly TimeSpan MinWindow = TimeSpan.FromMilliseconds(500),
        MaxWindow = TimeSpan.FromMinutes(2);

    /// <summary>One response at a time, so that scrapers can't take more than a core from heartbeats and pods.</summary>
    readonly SemaphoreSlim _turn = new(1);
    NodeSnapshot? _lastSummary;

    /// <exception cref="IOException">The node can't be measured, or is not healthy.</exception>
    public async Task<byte[]> GetAsync(KubeletRequest request, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return Encoding.UTF8.GetBytes(
                request.Path switch
                {
                    KubeletEndpoint.Metrics => Text(text =>
                        new AgentMetrics(pods.All(), text).Write(options.NodeName, storage)
                    ),
                    KubeletEndpoint.Probes => Text(text => new AgentMetrics(pods.All(), text).WriteProbes()),
                    KubeletEndpoint.Cadvisor => Text(text => new CadvisorMetrics(Snapshot(), text).Write()),
                    KubeletEndpoint.Resource => Text(text => ResourceMetrics.Write(Snapshot(), text)),
                    KubeletEndpoint.Summary => await SummaryAsync(request.OnlyCpuAndMemory, cancel),
                    KubeletEndpoint.Health => supervisor.Failures is [_, ..] failed
                        ? throw new IOException($"failed loops: {string.Join("; ", failed)}")
                        : "ok",
                    _ => throw new NotSupportedException(
                        $"this agent's version does not serve {request.Path}; upgrade it"
                    ),
                }
            );
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    async Task<string> SummaryAsync(bool onlyCpuAndMemory, CancellationToken cancel)
    {
        var now = time.GetUtcNow();
        var earlier = _lastSummary is { } last && last.Time <= now && now - last.Time < MaxWindow ? last : Snapshot();
        if (now - earlier.Time < MinWindow)
            await Task.Delay(MinWindow, time, cancel);
        _lastSummary = Snapshot();
        StatsSummary summary = new(options, _lastSummary, earlier, storage, sizes)
        {
            OnlyCpuAndMemory = onlyCpuAndMemory,
        };
        return summary.ToJson().ToJsonString();
    }

    NodeSnapshot Snapshot() => NodeSnapshot.Take(options, pods.All(), time.GetUtcNow());

    static string Text(Action<StringBuilder> write)
    {
        StringBuilder text = new();
        write(text);
        return text.ToString();
    }
}
