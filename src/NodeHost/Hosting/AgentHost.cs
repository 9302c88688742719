using Orchestrator.NodeAgent;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>Runs the node agent beside whatever else this process does. It may be started ahead of the rest; its end leaves the containers running.</summary>
sealed class AgentHost(NodeAgentOptions options, ILoggerFactory logs, TimeProvider clock) : BackgroundService
{
    readonly NodeAgentService _agent = new(options, logs.CreateLogger<NodeAgentService>(), clock);

    /// <inheritdoc cref="NodeAgentService.FailedLoops"/>
    public IReadOnlyList<string> FailedLoops => _agent.FailedLoops;

    /// <inheritdoc cref="NodeAgentService.StopPodsAsync"/>
    public async Task StopPodsAsync() => await await Task.WhenAny(_agent.StopPodsAsync(), ExecuteTask ?? Task.CompletedTask);

    public override Task StartAsync(CancellationToken cancellationToken) => ExecuteTask is null ? base.StartAsync(cancellationToken) : Task.CompletedTask;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => _agent.RunAsync(stoppingToken);
}
