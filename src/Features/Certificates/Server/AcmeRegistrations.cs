using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>Registers ACME accounts ahead of any order, since installers wait for an issuer to be Ready before they use it.</summary>
/// <param name="scope">The namespace of the Issuers; empty for ClusterIssuers.</param>
sealed class AcmeRegistrations(string scope, LeaderWriter writer, TimeProvider clock)
{
    static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(10),
        MaxDelay = TimeSpan.FromHours(1);

    Dictionary<ResourceKey, Attempt> _attempts = [];

    public DateTimeOffset? NextRetry => _attempts.Values.Min(each => each.RetryAt);

    /// <summary>For the issuers that were tried and have not changed since.</summary>
    public IEnumerable<UpdateStatus> Updates(ClusterState state) =>
        from issuer in Pending(state)
        let attempt = LastAttempt(state, issuer)
        where attempt is not null
        let update = new StatusEditor(issuer.Resource)
            .Set(
                CertificateStatus.Ready,
                attempt.Failure is null,
                attempt.Failure is null ? "ACMEAccountRegistered" : "ErrRegisterACMEAccount",
                attempt.Failure ?? "the ACME account is registered",
                clock.GetUtcNow()
            )
            .Update
        where update is not null
        select update;

    /// <returns>False if none is due.</returns>
    public async Task<bool> RegisterNextAsync(ClusterState state, CancellationToken token)
    {
        var pending = Pending(state).ToList();
        _attempts = _attempts.IntersectBy(pending.Select(each => each.Resource.Key), each => each.Key).ToDictionary();
        if (
            pending.Find(each => LastAttempt(state, each) is not { } last || last.RetryAt <= clock.GetUtcNow())
            is not { } issuer
        )
            return false;
        var delay = Backoff.Next(LastAttempt(state, issuer)?.Delay, FirstDelay, MaxDelay);
        try
        {
            using var session = new AcmeSession(state, issuer, clock);
            await session.OpenAsync(writer, token);
            _attempts[issuer.Resource.Key] = new(InputsOf(state, issuer), delay, null, null);
        }
        catch (Exception failure) when (AcmeSession.IsFailure(failure, token))
        {
            _attempts[issuer.Resource.Key] = new(
                InputsOf(state, issuer),
                delay,
                clock.GetUtcNow() + delay,
                failure.Message
            );
        }

        return true;
    }

    static string InputsOf(ClusterState state, IssuerView issuer) =>
        $"{issuer.Resource.Metadata.Uid} {issuer.Resource.Metadata.Generation} {AcmeSession.InputsOf(state, issuer)}";

    Attempt? LastAttempt(ClusterState state, IssuerView issuer) =>
        _attempts.GetValueOrDefault(issuer.Resource.Key) is { } last && last.Inputs == InputsOf(state, issuer)
            ? last
            : null;

    // The condition of a ClusterIssuer that has orders reports on those.
    IEnumerable<IssuerView> Pending(ClusterState state) =>
        from issuer in IssuerView.All(state)
        where issuer.Acme is not null && issuer.Resource.Namespace == scope
        let status = new StatusEditor(issuer.Resource)
        where
            !status.IsTrue(CertificateStatus.Ready)
            || status.Get(CertificateStatus.Ready, "observedGeneration")
                != $"{issuer.Resource.Metadata.Generation ?? 1}"
        where scope.Length > 0 || CertificateOrders.Wanted(state).All(order => order.Issuer != issuer.Resource.Name)
        select issuer;

    sealed record Attempt(string Inputs, TimeSpan Delay, DateTimeOffset? RetryAt, string? Failure);
}
