using System.Runtime.CompilerServices;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>Decides whether a Certificate's Secret is up to date, when it is due, and what keeps it from being issued.</summary>
public sealed class CertificatePlan
{
    /// <summary>On a Secret: the <see cref="CertificateSpec.Digest"/> that it was issued for.</summary>
    public const string SpecDigest = "certificates.orchestrator/spec";

    static readonly ConditionalWeakTable<ClusterState, List<CertificatePlan>> Plans = [];

    CertificatePlan(ClusterState state, Unstructured certificate, string holder, bool isOrdered)
    {
        (Certificate, Spec) = (certificate, CertificateSpec.Of(certificate));
        Issuer = IssuerView.Find(
            state,
            Spec.IssuerKind == ClusterIssuer.KindName ? "" : certificate.Namespace,
            Spec.IssuerName
        );
        Secret = state.Find<Secret>(Secret.KindName, certificate.Namespace, Spec.SecretName);
        IsOrderedByIngress =
            isOrdered
            || (
                certificate.Metadata.Controller()?.Kind == Ingress.KindName
                && Issuer is { Resource: ClusterIssuer, Acme: not null }
            );
        // cert-manager copies a route's labels to its Certificate.
        var labelled = certificate.Metadata.Controller() is { Kind: Ingress.KindName or Gateway.KindName } owner
            ? state.Find<Resource>(owner.Kind, certificate.Namespace, owner.Name) ?? certificate
            : certificate;
        Choices = Issuer?.Acme is null
            ? []
            : [.. Spec.Names.Hosts.Select(host => Issuer.Solvers.Choose(host, labelled))];
        var refusal = Spec.Problems is [var (path, why), ..]
            ? $"{path}: {why}"
            : Spec.Unsupported ?? SecretRefusal(holder);
        Stored = refusal is null ? KeyPair.In(Secret) : null;
        Outdated = refusal is null ? Compare() : ("Blocked", refusal);
        Blocker = refusal ?? IssuerRefusal(state) ?? OutputRefusal(state);
    }

    public Unstructured Certificate { get; }

    public CertificateSpec Spec { get; }

    public IssuerView? Issuer { get; }

    /// <summary>For each host, if the issuer is an ACME one.</summary>
    public IReadOnlyList<SolverChoice> Choices { get; }

    public Secret? Secret { get; }

    public KeyPair? Stored { get; }

    /// <summary>The Secret belongs to an order of <see cref="CertificateOrders.OfIngresses"/>; the Certificate only reports on it.</summary>
    public bool IsOrderedByIngress { get; }

    /// <summary>Why the Secret does not have what is asked for.</summary>
    public (string Reason, string Message)? Outdated { get; }

    /// <summary>Why nothing is issued or written.</summary>
    public string? Blocker { get; }

    public bool CanIssue => Blocker is null && !IsOrderedByIngress;

    public DateTimeOffset? RenewalTime => Stored is null ? null : Spec.RenewalOf(Stored.NotBefore, Stored.NotAfter);

    /// <summary><c>cmctl renew</c> asks for a new certificate by setting the Issuing condition.</summary>
    public DateTimeOffset DueAt =>
        Outdated is null && RenewalTime is { } time && !new StatusEditor(Certificate).IsTrue(CertificateStatus.Issuing)
            ? time
            : DateTimeOffset.MinValue;

    public static IReadOnlyList<CertificatePlan> All(ClusterState state) =>
        state.All<Resource>(CertManagerApi.Certificates).Any() && CertManagerApi.IsOn(state)
            ? Plans.GetValue(state, Read)
            : [];

    /// <summary>The plan in a later state; null if the Certificate was changed or deleted.</summary>
    public CertificatePlan? In(ClusterState state) =>
        All(state)
            .FirstOrDefault(each =>
                each.Certificate.Key == Certificate.Key && each.Certificate.SameSpecAs(Certificate)
            );

    /// <summary>Whether it has the names and the key type of the spec. An ACME server may add a common name.</summary>
    public bool Matches(KeyPair pair) =>
        (Issuer?.Acme is null ? pair.Hosts.SetEquals(Spec.Names.Hosts) : pair.Hosts.IsSupersetOf(Spec.Names.Hosts))
        && pair.Ips.SetEquals(Spec.Names.Ips)
        && pair.IsCa == Spec.Usages.IsCa
        && pair.KeyType == (Spec.Key.Algorithm, Spec.Key.Bits);

    /// <summary>Whether the Secret was issued here for a user's own Certificate, so that no Ingress may take it over.</summary>
    internal static bool Holds(ClusterState state, string @namespace, string secretName) =>
        state.Find<Secret>(Secret.KindName, @namespace, secretName)?.Metadata.Annotations is { } annotations
        && annotations.ContainsKey(SpecDigest)
        && state.Find<Resource>(
            CertManagerApi.Certificates,
            @namespace,
            annotations.GetValueOrDefault(CertManagerApi.CertificateName, "")
        )
            is { } holder
        && holder.Metadata.Controller()?.Kind != Ingress.KindName
        && CertificateSpec.Of(holder).SecretName == secretName;

    static List<CertificatePlan> Read(ClusterState state)
    {
        var ordered = CertificateOrders
            .OfIngresses(state)
            .Where(each => CertificateOrders.RenewalOf(state, each) is not null)
            .Select(each => (each.Namespace, each.SecretName))
            .ToHashSet();
        return
        [
            .. from certificate in state.All<Unstructured>(CertManagerApi.Certificates)
            where !CertManagerApi.IsDeleted(state, certificate)
            orderby certificate.Metadata.CreationTimestamp
            group certificate by (certificate.Namespace, CertificateSpec.Of(certificate).SecretName) into rivals
            let named = state
                .Find<Secret>(Secret.KindName, rivals.Key.Namespace, rivals.Key.SecretName)
                ?.Metadata.Annotations.GetValueOrDefault(CertManagerApi.CertificateName)
            let holder = rivals.FirstOrDefault(each => each.Name == named, rivals.First())
            from certificate in rivals
            select new CertificatePlan(state, certificate, holder.Name, ordered.Contains(rivals.Key)),
        ];
    }

    string? Annotation(string name) =>
        Secret?.Metadata.Annotations.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;

    // The right to write Certificates must not be one to overwrite any Secret.
    string? SecretRefusal(string holder) =>
        holder != Certificate.Name ? $"Secret {Spec.SecretName} belongs to Certificate {holder}"
        : Secret is null ? null
        : Secret is not { Immutable: false, Type: SecretTypes.Tls or SecretTypes.Opaque }
            ? $"Secret {Secret.Name} is immutable or of another type; delete it"
        : Annotation(CertManagerApi.CertificateName) is null
        && !CertificateOrders.IsManaged(Secret)
        && Secret.Data.Values.Any(each => each.Length > 0)
            ? $"Secret {Secret.Name} has other content; delete it, or annotate it with {CertManagerApi.CertificateName}={Certificate.Name}"
        : null;

    string? IssuerRefusal(ClusterState state)
    {
        var names = Spec.Names;
        if (Issuer is null)
            return $"{Spec.IssuerKind} {Spec.IssuerName} does not exist";
        if (Issuer.WhyNotReady(state) is var (_, why))
            return $"{Spec.IssuerKind} {Spec.IssuerName} is not ready: {why}";
        var isTrustedByOthers = Issuer is { Acme: not null } or { Resource: ClusterIssuer, CaSecretName: not null };
        if (
            isTrustedByOthers
            && names.Hosts.FirstOrDefault(host => !HostOwners.AllowCertificate(state, Certificate.Namespace, host))
                is { } foreign
        )
            return HostOwners.Refusal(foreign);
        // One that was issued is renewed, and a Gateway's may be for any team's host.
        if (
            isTrustedByOthers
            && Secret is null
            && !state.In<Gateway>(Gateway.KindName, Certificate.Namespace).Any()
            && new DeployedHosts(state) is var deployed
            && names
                .Hosts.Select(host => deployed.Refusal(Certificate.Namespace, host, isDeploying: false, state))
                .FirstOrDefault(each => each is not null)
                is { } taken
        )
            return taken;
        return Issuer.Acme is null ? null
            : Spec.Usages.IsCa || names.Hosts.Count == 0 || names.Ips.Count + names.Uris.Count + names.Emails.Count > 0
                ? "an ACME issuer takes only DNS names, and issues no CA"
            : Choices.Select(each => each.Problem).FirstOrDefault(each => each is not null);
    }

    string? OutputRefusal(ClusterState state) =>
        Spec.Outputs.Keystores.FirstOrDefault(each => each.PasswordIn(state, Certificate.Namespace) is null)
            is { } store
            ? $"Secret {store.SecretName} has no keystore password in its key \"{store.SecretKey}\""
        : Secret is null
            ? new QuotaLedger(state).Rejection(
                null,
                new Secret
                {
                    Metadata = new() { Name = Spec.SecretName, Namespace = Certificate.Namespace },
                }
            )
        : null;

    (string, string)? Compare()
    {
        if (Secret is null)
            return ("DoesNotExist", $"Secret {Spec.SecretName} does not exist yet");
        if (Stored is null)
            return ("InvalidKeyPair", $"Secret {Secret.Name} has no certificate with its key");
        var issuer = Annotation(ClusterIssuer.Annotation) is { } ordered
            ? (ClusterIssuer.KindName, ordered)
            : (Annotation(CertManagerApi.IssuerKind) ?? "Issuer", Annotation(CertManagerApi.IssuerName));
        if (issuer != (Spec.IssuerKind, Spec.IssuerName))
            return ("IncorrectIssuer", $"Secret {Secret.Name} is from another issuer");

        // The real cert-manager writes no digest. Its certificates stay, since a new key for a CA would break its clients.
        var matches = IsOrderedByIngress
            ? Stored.Hosts.IsSupersetOf(Spec.Names.Dns)
            : (Annotation(SpecDigest) ?? Spec.Digest) == Spec.Digest && Matches(Stored);
        return matches ? null : ("SecretMismatch", $"the certificate in Secret {Secret.Name} does not match the spec");
    }
}
