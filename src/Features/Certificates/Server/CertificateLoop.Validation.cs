using System.Globalization;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>Holds due orders back until their hosts serve a test challenge, or <see cref="ValidationSchedule"/> lets them try anyway.</summary>
sealed partial class CertificateLoop
{
    /// <summary>Orders that are checked at a time; each may wait for a timeout.</summary>
    const int MaxParallelChecks = 16;

    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(15);

    async Task SelfCheckAsync(
        ClusterState state,
        IEnumerable<CertificateOrder> due,
        Validations validations,
        LeaderWriter writer,
        CancellationToken token
    )
    {
        var (pending, orders) = (validations.Pending, due.ToDictionary(each => each.Name));
        foreach (var (name, each) in pending)
        {
            if (orders.TryGetValue(name, out var order) && Same(order, each.Order) && each.Inputs == Inputs(order))
                continue;
            pending.Remove(name);
            await ForgetAsync(each.Challenges, writer, token);
        }

        foreach (var order in orders.Values.Where(each => !pending.ContainsKey(each.Name)))
        {
            var isRenewal = SecretOf(state, order) is { } secret && CertificateOrders.Fits(secret, order);
            var server = IssuerOf(state, order).Acme?.Server;
            pending[order.Name] = new(order, server, Inputs(order), new(clock.GetUtcNow(), isRenewal));
        }

        if (selfCheck is null)
            return;
        var stale = pending
            .Values.Where(each => each.Order.HttpHosts.Any() && !(each.NextCheck > clock.GetUtcNow()))
            .ToList();
        await Parallel.ForEachAsync(
            stale,
            new ParallelOptions { MaxDegreeOfParallelism = MaxParallelChecks, CancellationToken = token },
            async (each, cancel) =>
                each.Schedule.Observe(await CheckAsync(selfCheck, each, writer, cancel), clock.GetUtcNow())
        );
        foreach (var each in stale)
            each.NextCheck = clock.GetUtcNow() + CheckInterval;

        string Inputs(CertificateOrder order) => AcmeSession.InputsOf(state, IssuerOf(state, order));
    }

    // The test challenges stay while the order is due, so that a check writes nothing.
    async Task<SelfCheckResult> CheckAsync(
        SelfCheck check,
        PendingOrder pending,
        LeaderWriter writer,
        CancellationToken token
    )
    {
        try
        {
            pending.Challenges.RemoveAll(key => store.Current.Find(key) is null);
            List<Asked> missing =
            [
                .. from host in pending.Order.HttpHosts.Except(Published().Select(each => each.Spec.DnsName))
                select new Asked(host, $"self-check-{Guid.NewGuid():N}", $"{Guid.NewGuid():N}"),
            ];
            if (missing.Count > 0)
                await PublishAsync(pending.Order, missing, pending.Challenges, writer, token);
            var results = await Task.WhenAll(Published().Select(each => check.RunAsync(store.Current, each, token)));
            var worst = results.MaxBy(each => each.Reachability) ?? throw new AcmeException("it was deleted");
            return worst with { Addresses = [.. results.SelectMany(each => each.Addresses)] };
        }
        catch (Exception failure) when (AcmeSession.IsFailure(failure, token))
        {
            return new(
                Reachability.NoResponse,
                $"the test challenge did not reach every ingress: {failure.Message}",
                []
            );
        }

        IEnumerable<Challenge> Published() =>
            pending.Challenges.Select(key => store.Current.Find(key)).OfType<Challenge>();
    }

    sealed record PendingOrder(CertificateOrder Order, string? Server, string Inputs, ValidationSchedule Schedule)
    {
        public List<ResourceKey> Challenges { get; } = [];

        public DateTimeOffset? NextCheck { get; set; }
    }

    /// <summary>Of one queue. Failures outlive their orders, so that editing an Ingress does not reset the count.</summary>
    sealed class Validations(Dictionary<string, Attempt> attempts)
    {
        readonly List<(PendingOrder Of, DateTimeOffset At)> _failures = [];

        public Dictionary<string, PendingOrder> Pending { get; } = [];

        public void Failed(string order, DateTimeOffset now)
        {
            _failures.RemoveAll(each => each.At < now.AddHours(-1));
            _failures.Insert(0, (Pending[order], now));
            Pending[order].Schedule.Failed(now);
        }

        public DateTimeOffset NextAttempt(string order)
        {
            var pending = Pending[order];
            var next = pending.Schedule.NextAttempt(
                from each in _failures
                where
                    each.Of.Server == pending.Server
                    && each.Of.Order.Hosts.Any(host => pending.Order.Hosts.Contains(host))
                select each.At
            );
            return attempts.GetValueOrDefault(order)?.Until is { } until && until > next ? until : next;
        }

        /// <summary>Null if nothing has gone wrong.</summary>
        public string? ProblemOf(string order, DateTimeOffset now)
        {
            var (failure, check, next) = (
                attempts.GetValueOrDefault(order)?.Failure,
                Pending[order].Schedule.Last?.Problem,
                NextAttempt(order)
            );
            if (failure is null && next <= now)
                return null;
            var time = next.UtcDateTime.ToString("s", CultureInfo.InvariantCulture);
            return (failure, check) switch
            {
                (null, null) when attempts.ContainsKey(order) => null,
                (_, null) => $"{failure ?? "its hosts failed validation too often"} (next attempt at {time}Z)",
                (null, _) => $"self-check: {check} (next attempt when it passes, or at {time}Z)",
                _ => $"{failure}; self-check: {check} (next attempt by {time}Z)",
            };
        }
    }
}
