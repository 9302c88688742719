using System.Security.Cryptography;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Certificates;

/// <summary>Issues and renews the Certificates of self-signed and CA issuers, and updates the Secrets of all. Namespaces take turns.</summary>
/// <param name="slowKeys">Large RSA keys have a task of their own, so that no other Certificate waits for one.</param>
sealed class SigningTask(ClusterStore store, RequestPipeline pipeline, TimeProvider clock, bool slowKeys) : ILeaderTask
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(5);

    /// <summary>Also bounds the effect of a clock that is set forward.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    public async Task RunAsync(Fence fence, CancellationToken token)
    {
        var writer = new CertificateWriter(store, each =>
            pipeline.WriteAsync(CertificateWriter.Author, fence, each, token)
        );
        Dictionary<string, DateTimeOffset> retries = [];
        List<string> served = []; // namespaces, the most recent last
        while (true)
        {
            var (state, now) = (store.Current, clock.GetUtcNow());
            retries = retries.Where(each => each.Value > now && !StoredTimes.IsFuture(each.Value, now)).ToDictionary();
            var waiting = CertificatePlan
                .All(state)
                .Where(plan =>
                    plan.CanIssue && plan.Spec.Key.IsSlow == slowKeys && !retries.ContainsKey(InputsOf(state, plan))
                )
                .Select(plan => (Plan: plan, At: IsPostdated(plan) ? now : NextWrite(state, plan)))
                .ToList();
            if (
                waiting
                    .Where(each => each.At <= now)
                    .Select(each => each.Plan)
                    .MinBy(each => served.IndexOf(each.Certificate.Namespace))
                is not { } due
            )
            {
                served.Clear();
                await store.ChangeAsync(
                    state.Revision,
                    CertManagerApi.Concerns,
                    waiting.Select(each => each.At - now).Append(MaxWait).Min(),
                    clock,
                    token
                );
                continue;
            }

            served.Remove(due.Certificate.Namespace);
            served.Add(due.Certificate.Namespace);
            try
            {
                if (await WriteAsync(state, due, writer, token) is not { } failure)
                    continue;
                retries[InputsOf(state, due)] = now + RetryDelay;
                await writer.FailAsync(due, failure, now);
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), clock, token); // the store logs why
            }
        }
    }

    static DateTimeOffset NextWrite(ClusterState state, CertificatePlan plan) =>
        plan.Outdated is null && !SecretMetadata.IsCurrent(state, plan) ? DateTimeOffset.MinValue
        : plan.Issuer?.Acme is null ? plan.DueAt
        : DateTimeOffset.MaxValue;

    /// <summary>A change of any of these ends the wait after a failure.</summary>
    static string InputsOf(ClusterState state, CertificatePlan plan) =>
        $"{SpecVersion(plan.Certificate)} {SpecVersion(plan.Issuer?.Resource)} {plan.Secret?.Metadata.ResourceVersion} "
        + plan.Issuer?.FindSecret(state, plan.Issuer.CaSecretName)?.Metadata.ResourceVersion;

    static string SpecVersion(Resource? resource) => $"{resource?.Metadata.Uid}/{resource?.Metadata.Generation}";

    /// <returns>Why it failed, or null.</returns>
    async Task<string?> WriteAsync(
        ClusterState state,
        CertificatePlan plan,
        CertificateWriter writer,
        CancellationToken token
    )
    {
        try
        {
            KeyPair? issued = null;
            if (plan.Issuer is { Acme: null } issuer && (plan.DueAt <= clock.GetUtcNow() || IsPostdated(plan)))
            {
                using var key = await PrivateKeys.ForAsync(plan, token);
                issued = LocalIssuer.Sign(state, issuer, plan.Spec, key, clock.GetUtcNow());
                if (!plan.Matches(issued))
                    return "these names can't be encoded in a certificate"; // it would be reissued without end
            }

            return await writer.StoreAsync(plan, issued) ? null : "the Secret could not be stored";
        }
        catch (Exception failure)
            when (failure is CryptographicException or ArgumentException or CommandTooLargeException)
        {
            return failure.Message;
        }
    }

    /// <summary>Signed while the clock was ahead, so that clients reject it.</summary>
    bool IsPostdated(CertificatePlan plan) =>
        plan.Issuer is { Acme: null } && StoredTimes.IsFuture(plan.Stored?.NotBefore, clock.GetUtcNow());
}
