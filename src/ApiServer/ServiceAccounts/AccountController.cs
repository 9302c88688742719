using System.Text;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.ServiceAccounts;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.ServiceAccounts;

/// <summary>Keeps each namespace's default account and CA bundle, and fills the Secrets that ask for a token.</summary>
sealed class AccountController(
    ClusterStore store,
    RequestPipeline pipeline,
    IClusterTrust trust,
    ServiceAccountTokens tokens,
    TimeProvider clock
) : ReconcileTask("service-accounts", store, pipeline, clock)
{
    const string NameAnnotation = "kubernetes.io/service-account.name";
    const string UidAnnotation = "kubernetes.io/service-account.uid";

    protected override bool Concerns(Change change) =>
        change.Key.Kind is Namespace.KindName or PodIdentity.AccountKind
        || change.Key == IClusterTrust.Key
        || NamespaceDefaults.IsOne(change.Key)
        || change.After is Secret { Type: SecretTypes.ServiceAccountToken };

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids) =>
        NamespaceDefaults
            .Decide(state, trust.RootsPem, ids)
            .Concat(
                state
                    .All<Secret>(Secret.KindName)
                    .Where(secret =>
                        secret is { Type: SecretTypes.ServiceAccountToken, Metadata.DeletionTimestamp: null }
                    )
                    .Select(secret => Fill(state, secret))
                    .OfType<Operation>()
            );

    Operation? Fill(ClusterState state, Secret secret)
    {
        var token = Encoding.UTF8.GetString(secret.Content().FirstOrDefault(each => each.Key == "token").Value ?? []);
        var uid = secret.Metadata.Annotations.GetValueOrDefault(UidAnnotation);
        var account = state.Find(
            new(
                PodIdentity.AccountKind,
                secret.Namespace,
                secret.Metadata.Annotations.GetValueOrDefault(NameAnnotation, "")
            )
        );
        var isCurrent = tokens.IsCurrent(token, secret);

        // A user's own content stays: it may be another cluster's token, stored under an earlier release.
        if (account?.Metadata.Uid is not { } accountUid || (uid is not null && uid != accountUid))
            return isCurrent ? new Delete(secret.Key, secret.Metadata.Uid) : null;
        if (token.Length > 0 && uid is null)
            return null;

        var filled = secret with
        {
            Metadata = secret.Metadata with
            {
                Annotations = new Dictionary<string, string>(secret.Metadata.Annotations)
                {
                    [UidAnnotation] = accountUid,
                },
            },
            Data = new Dictionary<string, string>(secret.Data)
            {
                ["ca.crt"] = Encoded(trust.RootsPem),
                ["namespace"] = Encoded(secret.Namespace),
                ["token"] = Encoded(isCurrent ? token : tokens.Issue(account, [], lifetime: null, secret)),
            },
        };
        return filled.SameSpecAs(secret) ? null : new Update(filled);
    }

    static string Encoded(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
