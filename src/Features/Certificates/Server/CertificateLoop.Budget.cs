using Orchestrator.Model.State;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>Keeps the orders of previews within the <see cref="PreviewBudget"/>.</summary>
sealed partial class CertificateLoop
{
    /// <summary>The queues run side by side, and all count in one record.</summary>
    const int MaxBudgetConflicts = 20;

    static Dictionary<string, (DateTimeOffset Until, string Why)> HoldsOf(
        ClusterState state,
        IEnumerable<CertificateOrder> due,
        DateTimeOffset now
    )
    {
        Dictionary<string, (DateTimeOffset, string)> held = [];
        foreach (var order in due)
        {
            if (PreviewBudget.Hold(state, order, now) is { } hold)
                held[order.Name] = hold;
        }

        return held;
    }

    /// <summary>It counts first, so that neither another queue nor the next leader exceeds the budget.</summary>
    async Task IssueWithinBudgetAsync(
        ClusterState state,
        CertificateOrder order,
        OpenOrder open,
        LeaderWriter writer,
        CancellationToken token
    )
    {
        var now = clock.GetUtcNow();
        if (open.Finalized is null)
            await CountAsync(Spend, writer, token);
        try
        {
            await IssueAsync(state, order, open, writer, token);
        }
        catch (Exception failure) when (open.Finalized is null && AcmeSession.IsFailure(failure, token))
        {
            await CountAsync(current => PreviewBudget.Refund(current, order, now), writer, token);
            throw;
        }

        Operation? Spend(ClusterState current) =>
            PreviewBudget.Hold(current, order, now) is var (_, why)
                ? throw new AcmeException(why)
                : PreviewBudget.Spend(current, order, now, $"{Guid.NewGuid()}");
    }

    async Task CountAsync(Func<ClusterState, Operation?> decide, LeaderWriter writer, CancellationToken token)
    {
        for (var conflicts = 0; conflicts < MaxBudgetConflicts; conflicts++)
        {
            if (decide(store.Current) is not { } write || await writer.WriteAsync([write], Author, token) is Applied)
                return;
        }

        throw new AcmeException("failed to count the order against the budget of previews");
    }
}
