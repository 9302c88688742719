using Orchestrator.ApiServer.Authentication;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>
/// Puts service account tokens into the pods that one agent is sent, and renews them. So a pod starts without a further
/// request, and a node gets no token but those of its own pods.
/// </summary>
sealed class PodTokens(ServiceAccountTokens issuer, TimeProvider clock)
{
    /// <summary>As in Kubernetes, for clients that read the file only once. The token still ends with its pod.</summary>
    static readonly TimeSpan AutomountLifetime = TimeSpan.FromDays(365);

    static readonly TimeSpan MaxAge = TimeSpan.FromHours(24),
        Retry = TimeSpan.FromSeconds(1);

    Dictionary<string, Issued> _issued = [];

    /// <summary>Has the tokens that CSI drivers ask for.</summary>
    public StorageFeed Storage { get; } = new(issuer, clock);

    /// <summary>Until the next token is due.</summary>
    public TimeSpan UntilRenewal =>
        TimeSpan.FromTicks(
            Math.Clamp(
                _issued.Values.Select(each => each.Due - clock.GetUtcNow()).Append(Storage.UntilRenewal).Min().Ticks,
                Retry.Ticks,
                MaxAge.Ticks
            )
        );

    /// <summary>A pod keeps the same spec instance until its spec or a token changes.</summary>
    public List<Pod> AddTo(ClusterState state, List<Pod> pods)
    {
        var (before, keyId) = (_issued, pods.Count == 0 ? null : SigningKeyId());
        Dictionary<string, Issued> next = [];
        var told = pods.ConvertAll(pod =>
        {
            var (uid, account) = ($"{pod.Metadata.Uid}", state.Find(pod.ServiceAccountKey()));
            var basis = (keyId, account?.Metadata.Uid);
            if (
                before.GetValueOrDefault(uid) is not { } issued
                || !ReferenceEquals(issued.From, pod.Spec)
                || issued.Basis != basis
                || issued.Due <= clock.GetUtcNow()
                || issued.At > clock.GetUtcNow() // not valid yet, since the clock was set back
            )
            {
                var ages = pod.Spec.Tokens().Select(token => keyId is null ? Retry : Lifetime(token) * 0.8).ToList();
                var spec = ages.Count == 0 || keyId is null || account is null ? pod.Spec : WithTokens(pod, account);
                issued = new(pod.Spec, spec, basis, clock.GetUtcNow(), clock.GetUtcNow() + ages.Append(MaxAge).Min());
            }

            next[uid] = issued;
            return ReferenceEquals(issued.Spec, pod.Spec) ? pod : pod with { Spec = issued.Spec };
        });
        _issued = next;
        return told;
    }

    PodSpec WithTokens(Pod pod, Model.Meta.Resource account)
    {
        return pod.Spec with
        {
            Volumes =
            [
                .. pod.Spec.Volumes.Select(volume =>
                    volume.Projected is { } projected
                        ? volume with
                        {
                            Projected = projected with { Sources = [.. projected.Sources.Select(Fill)] },
                        }
                        : volume
                ),
            ],
        };

        VolumeProjection Fill(VolumeProjection source)
        {
            if (TokenProjection.In(source) is not { } token)
                return source;
            var lifetime = token is { Audience: "", ExpirationSeconds: TokenProjection.AutomountSeconds }
                ? AutomountLifetime
                : Lifetime(token);
            return (
                token with
                {
                    Token = issuer.Issue(account, token.Audience.Length == 0 ? [] : [token.Audience], lifetime, pod),
                }
            ).ToSource();
        }
    }

    /// <summary>Null for the moment in which a restored cluster has no CA. The agent keeps the files that it has.</summary>
    string? SigningKeyId()
    {
        try
        {
            return issuer.SigningKeyId;
        }
        catch (StoreUnavailableException)
        {
            return null;
        }
    }

    static TimeSpan Lifetime(TokenProjection token) =>
        TimeSpan.FromSeconds(
            Math.Clamp(token.ExpirationSeconds, TokenProjection.MinSeconds, TokenProjection.MaxSeconds)
        );

    sealed record Issued(
        PodSpec From,
        PodSpec Spec,
        (string? KeyId, string? AccountUid) Basis,
        DateTimeOffset At,
        DateTimeOffset Due
    );
}
