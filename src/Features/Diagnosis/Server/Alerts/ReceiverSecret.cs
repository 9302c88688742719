using System.Security.Cryptography;
using System.Text;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>The Secret that holds a receiver's URL.</summary>
static class ReceiverSecret
{
    public static ResourceKey KeyOf(string receiver) => new(Secret.KindName, "kube-system", $"orch-alert-{receiver}");

    public static Secret Create(string receiver, Uri url) =>
        new()
        {
            Metadata = new()
            {
                Namespace = KeyOf(receiver).Namespace,
                Name = KeyOf(receiver).Name,
                Uid = $"{Guid.NewGuid()}",
            },
            Type = SecretTypes.AlertReceiver,
            Data = new Dictionary<string, string>
            {
                // The digest is stored unencrypted, and a topic's name could be guessed from it.
                ["salt"] = Convert.ToBase64String(RandomNumberGenerator.GetBytes(16)),
                ["url"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(url.AbsoluteUri)),
            },
        };

    public static string Digest(Secret secret) =>
        Convert.ToHexStringLower(
            SHA256.HashData(
                Encoding.UTF8.GetBytes(
                    $"{secret.Data.GetValueOrDefault("salt")}:{secret.Data.GetValueOrDefault("url")}"
                )
            )
        );

    /// <summary>Null if the Secret was deleted or edited.</summary>
    public static Uri? UrlOf(ClusterState state, Receiver receiver) =>
        state.Find(KeyOf(receiver.Name)) is Secret secret && Digest(secret) == receiver.UrlDigest
            ? new(Encoding.UTF8.GetString(Convert.FromBase64String(secret.Data["url"])))
            : null;

    public static string Invalid(Receiver receiver) =>
        $"{KeyOf(receiver.Name)} was changed or deleted; run `orch alert add {receiver.Name}` again";
}
