using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>What one node needs to mount its pods' external volumes: drivers, attachments, Secrets and tokens.</summary>
sealed class StorageFeed(ServiceAccountTokens issuer, TimeProvider clock)
{
    static readonly TimeSpan Retry = TimeSpan.FromSeconds(1),
        MaxAge = TimeSpan.FromHours(24);

    Dictionary<ResourceKey, Issued> _issued = [];

    /// <summary>Until the next token is due.</summary>
    public TimeSpan UntilRenewal =>
        _issued.Values.Select(each => each.Due - clock.GetUtcNow()).Append(MaxAge).Min() is var rest && rest > Retry
            ? rest
            : Retry;

    /// <summary>With the attachments of other nodes, so that a pod can say whom it waits for.</summary>
    public static IEnumerable<ResourceKey> References(ClusterState state, string node, List<Pod> pods)
    {
        var sources = pods.SelectMany(pod => ExternalStorage.SourcesOf(pod, state)).ToList();
        var attachments = pods.SelectMany(pod => ExternalStorage.VolumesOf(pod, state))
            .SelectMany(volume => VolumeAttachment.OfVolume(state, volume.Name))
            .Concat(VolumeAttachment.OnNode(state, node));
        return sources
            .SelectMany(source => source.Secrets())
            .Concat(sources.OfType<CsiSource>().Select(csi => CsiDriver.KeyOf(csi.Driver)))
            .Concat(attachments.Select(each => each.Stored.Key));
    }

    /// <summary>Whether it creates an attachment that <see cref="References"/> will have.</summary>
    public static bool IsNews(string node, HashSet<ResourceKey> references, Change change) =>
        change is { Key.Kind: VolumeAttachment.StorageName, After: { } stored }
        && new VolumeAttachment(stored) is var attachment
        && (attachment.Node == node || references.Contains(new(PersistentVolume.KindName, "", attachment.Volume)));

    /// <summary>The tokens that drivers ask for, as Secrets that are never stored.</summary>
    public IEnumerable<Resource> Tokens(ClusterState state, List<Pod> pods)
    {
        Dictionary<ResourceKey, Issued> next = [];
        foreach (var pod in pods.Where(pod => !pod.IsTerminal()))
        foreach (var csi in ExternalStorage.SourcesOf(pod, state).OfType<CsiSource>())
        {
            var requests = CsiDriver.Of(state, csi.Driver).TokenRequests.ToList();
            if (requests.Count == 0 || state.Find(pod.ServiceAccountKey()) is not { } account)
                continue;
            var key = CsiDriver.TokensKey(pod, csi.Driver);
            try
            {
                var basis = $"{issuer.SigningKeyId} {account.Metadata.Uid} {string.Join(' ', requests)}";
                next[key] =
                    _issued.GetValueOrDefault(key) is { } known
                    && known.Basis == basis
                    && known.At <= clock.GetUtcNow()
                    && known.Due > clock.GetUtcNow()
                        ? known
                        : Issue(key, basis, pod, account, requests);
            }
            catch (StoreUnavailableException)
            {
                // A restored cluster has no CA for a moment. The feed wakes when it has one.
            }
        }

        _issued = next;
        return [.. next.Values.Select(each => each.Secret)];
    }

    Issued Issue(
        ResourceKey key,
        string basis,
        Pod pod,
        Resource account,
        List<(string Audience, long Seconds)> requests
    )
    {
        var (now, json, age) = (clock.GetUtcNow(), new JsonObject(), MaxAge);
        foreach (var (audience, seconds) in requests)
        {
            var lifetime = TimeSpan.FromSeconds(
                Math.Clamp(seconds, TokenProjection.MinSeconds, TokenProjection.MaxSeconds)
            );
            age = lifetime * 0.8 < age ? lifetime * 0.8 : age;
            json[audience] = new JsonObject
            {
                ["token"] = issuer.Issue(account, audience.Length == 0 ? [] : [audience], lifetime, pod),
                ["expirationTimestamp"] = FormattableString.Invariant($"{(now + lifetime).UtcDateTime:s}Z"),
            };
        }

        var secret = new Secret
        {
            Metadata = new() { Name = key.Name, Namespace = key.Namespace },
            Data = new Dictionary<string, string>
            {
                [CsiDriver.TokensAttribute] = Convert.ToBase64String(Encoding.UTF8.GetBytes(json.ToJsonString())),
            },
        };
        return new Issued(secret, basis, now, now + age);
    }

    sealed record Issued(Secret Secret, string Basis, DateTimeOffset At, DateTimeOffset Due);
}
