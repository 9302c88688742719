using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Certificates;

/// <summary>Stores the result of an issuance, unless the Certificate has changed meanwhile.</summary>
public sealed class CertificateWriter(ClusterStore store, Func<IReadOnlyList<Operation>, Task<ApplyResult>> write)
{
    public const string Author = "certificates";

    /// <summary>The status loop writes the same Certificate a few times at most.</summary>
    const int MaxAttempts = 10;

    static readonly string[] OptionalKeys =
    [
        CertManagerApi.CaKey,
        SecretOutputs.DerKey,
        SecretOutputs.CombinedPem,
        "keystore.jks",
        "truststore.jks",
        "keystore.p12",
        "truststore.p12",
    ];

    /// <param name="issued">Null keeps the stored key pair, and updates the rest of the Secret.</param>
    /// <returns>False if other writers kept being faster.</returns>
    public Task<bool> StoreAsync(CertificatePlan plan, KeyPair? issued) =>
        WriteAsync(plan, (state, latest) => WritesOf(state, latest, issued));

    public Task<bool> FailAsync(CertificatePlan plan, string why, DateTimeOffset now) =>
        WriteAsync(plan, (_, latest) => [CertificateStatus.Failed(latest.Certificate, why, now)]);

    static Operation?[] WritesOf(ClusterState state, CertificatePlan plan, KeyPair? issued)
    {
        if (!plan.CanIssue || (issued ?? (plan.Outdated is null ? plan.Stored : null)) is not { } pair)
            return [];
        var data = (plan.Secret ?? new()).Data.ExceptBy(OptionalKeys, each => each.Key).ToDictionary();
        foreach (var (name, content) in FilesOf(state, plan, pair))
            data[name] = Convert.ToBase64String(content);
        var metadata = SecretMetadata.Of(state, plan, data);
        var secret = (plan.Secret ?? new() { Type = SecretTypes.Tls }) with
        {
            Metadata = metadata with { Uid = metadata.Uid ?? Guid.NewGuid().ToString() },
            Data = data,
        };
        var quotas = new QuotaLedger(state);
        quotas.Charge(plan.Secret, secret);
        return
        [
            .. quotas.Reservations(),
            plan.Secret is null ? new Create(secret) : new Update(secret),
            issued is null ? null : CertificateStatus.Issued(plan.Certificate),
        ];
    }

    static List<(string Name, byte[] Content)> FilesOf(ClusterState state, CertificatePlan plan, KeyPair pair)
    {
        using var key = KeyPair.ImportKey(pair.Key);
        var (label, der) = PrivateKeys.Encode(key, plan.Spec.Key.IsPkcs8);
        var (pem, chain) = (
            Encoding.UTF8.GetBytes(PemEncoding.WriteString(label, der) + "\n"),
            Encoding.UTF8.GetBytes(pair.Chain)
        );
        List<(string, byte[])> files = [(SecretTypes.TlsKey, pem), (SecretTypes.TlsChain, chain)];
        if (pair.Ca.Length > 0)
            files.Add((CertManagerApi.CaKey, Encoding.UTF8.GetBytes(pair.Ca)));
        foreach (var name in plan.Spec.Outputs.Formats)
            files.Add((name, name == SecretOutputs.DerKey ? der : [.. pem, .. chain]));
        foreach (var keystore in plan.Spec.Outputs.Keystores)
            files.AddRange(Keystores.FilesOf(keystore, keystore.PasswordIn(state, plan.Certificate.Namespace)!, pair)); // or it would be blocked
        return files;
    }

    async Task<bool> WriteAsync(CertificatePlan plan, Func<ClusterState, CertificatePlan, Operation?[]> decide)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var state = store.Current;
            if (
                plan.In(state) is not { } latest
                || decide(state, latest).OfType<Operation>().ToList() is not [_, ..] operations
                || await write(operations) is Applied
            )
                return true;
        }

        return false;
    }
}
