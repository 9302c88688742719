using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Certificates;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>ClusterIssuers share one queue. A namespace's Issuers have their own, since a team may name a server that stalls.</summary>
sealed partial class CertificateLoop
{
    public async Task RunAsync(LeaderWriter writer, CancellationToken token)
    {
        var leftovers = store.Current.All<Challenge>(Challenge.KindName).Where(each => each.IsOurs());
        await ForgetAsync([.. leftovers.Select(each => each.Key)], writer, token); // of an earlier leader
        for (var state = store.Current; state.IsCopy(); state = store.Current)
            await store.ChangeAsync(state.Revision, change => change.Key == ClusterCopy.Key, LongestLook, clock, token);
        using var running = CancellationTokenSource.CreateLinkedTokenSource(token);
        Dictionary<string, Task> queues = [];
        var changed = Task.CompletedTask;
        try
        {
            while (true)
            {
                var state = store.Current;
                var scopes = IssuerView
                    .All(state)
                    .Where(each => each.Acme is not null)
                    .Select(each => each.Resource.Namespace);
                foreach (var scope in scopes.Append("").Where(each => !queues.ContainsKey(each)))
                    queues[scope] = RunQueueAsync(scope, writer, running.Token);
                if (changed.IsCompleted)
                    changed = store.ChangeAsync(
                        state.Revision,
                        CertManagerApi.Concerns,
                        LongestLook,
                        clock,
                        running.Token
                    );
                var ended = await Task.WhenAny([changed, .. queues.Values]);
                await ended;
                token.ThrowIfCancellationRequested();
                queues = queues.Where(each => each.Value != ended).ToDictionary();
            }
        }
        finally
        {
            await running.CancelAsync();
            await Task.WhenAll([changed, .. queues.Values]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
