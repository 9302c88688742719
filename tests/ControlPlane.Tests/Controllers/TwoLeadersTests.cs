using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Orchestrator.ControlPlane.Controllers;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Controllers;

/// <summary>The controllers of a leader that does not know yet that it was replaced run beside those of its successor.</summary>
public sealed class TwoLeadersTests
{
    [Fact]
    public async Task Both_see_a_pod_missing_many_times_and_only_the_successor_makes_one()
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using var store = await ScriptedLog.OpenStoreAsync();
        var successor = await LeadAsync();
        Dictionary<string, string> labels = new() { ["app"] = "web" };
        var template = new PodTemplate { Metadata = new() { Labels = labels }, Spec = new PodSpec { Containers = [new Container { Name = "main", Image = "main" }] } };
        await WriteAsync(new Create(new Namespace { Metadata = new ObjectMeta { Name = Namespace.Default, Uid = "default" } }));
        await WriteAsync(new Create(new ReplicaSet
        {
            Metadata = new ObjectMeta { Name = "web", Namespace = Namespace.Default, Uid = "web", Behavior = WorkloadBehavior.Kubernetes },
            Spec = new ReplicaSetSpec { Replicas = 1, Selector = new() { MatchLabels = labels }, Template = template },
        }));
        for (var round = 0; round < Cases.Or(200, 1_000); round++)
        {
            (var replaced, successor) = (successor, await LeadAsync());
            using var over = CancellationTokenSource.CreateLinkedTokenSource(patience.Token);
            var (gate, ofReplaced, ofSuccessor) = (new TaskCompletionSource(), new Outcomes(), new Outcomes());

            // A loop decides as it starts; the log takes nothing until both have.
            ((ScriptedLog)store.Log).Gate = gate.Task;
            var loops = Task.WhenAll(RunAsync(replaced, ofReplaced, over.Token), RunAsync(successor, ofSuccessor, over.Token));
            gate.SetResult();
            Assert.Contains(nameof(Fenced), await ofReplaced.Lines.Reader.ReadAsync(over.Token), StringComparison.Ordinal);
            Assert.Contains("creates 1", await ofSuccessor.Lines.Reader.ReadAsync(over.Token), StringComparison.Ordinal);
            await over.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loops);

            var pod = Assert.Single(store.Current.All<Pod>(Pod.KindName));
            await WriteAsync(new Delete(pod.Key, pod.Metadata.Uid, GraceSeconds: 0));
        }

        async Task<LeaderWriter> LeadAsync() => new(DirectCall.PipelineOver(store), await store.ClaimLeadershipAsync(patience.Token));

        async Task WriteAsync(Operation operation) => Assert.IsType<Applied>(await successor.WriteAsync([operation], "test", patience.Token));

        Task RunAsync(LeaderWriter writer, Outcomes outcomes, CancellationToken token) =>
            new ControllerLoop(store, new ControlPlaneOptions("s1", new Uri("https://s1")), TimeProvider.System, outcomes).RunAsync(writer, token);
    }

    sealed class Outcomes : ILogger<ControllerLoop>
    {
        public Channel<string> Lines { get; } = Channel.CreateUnbounded<string>();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) => Lines.Writer.TryWrite(formatter(state, exception));
    }
}
