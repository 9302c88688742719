using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Orchestrator.Model;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>An Issuer or a ClusterIssuer, valid or not.</summary>
public sealed class IssuerView
{
    /// <summary>Where cert-manager keeps the Secrets of ClusterIssuers, and so where charts put them.</summary>
    const string ClusterResourceNamespace = "cert-manager";

    static readonly ConditionalWeakTable<Resource, IssuerView> Views = [];

    readonly List<(string Path, ErrorMessage Message)> _problems = [];

    IssuerView(Resource issuer)
    {
        Resource = issuer;
        // Not from the record, which 0.2 left empty for every type but ACME.
        var json = JsonElement.Parse(SourceForm.JsonOf(issuer)["spec"]?.ToJsonString() ?? "{}");
        var spec = new SpecReader(json, "spec", _problems);
        var (self, ca, acme) = (spec.Object("selfSigned"), spec.Object("ca"), spec.Object("acme"));
        CaSecretName = ca.Exists ? ca.ObjectName("secretName") : null;
        CrlUrls = Urls(ca.Exists ? ca : self, "crlDistributionPoints");
        (OcspUrls, IssuerUrls) = (Urls(ca, "ocspServers"), Urls(ca, "issuingCertificateURLs"));
        if (new[] { self, ca, acme }.Count(each => each.Exists) != 1)
            _problems.Add(("spec", "the built-in controller needs exactly one of selfSigned, ca and acme"));
        List<(string, ErrorMessage)> ofSolvers = [];
        Solvers = new(
            new(acme.Exists ? json.Field("acme") : null, "spec.acme", ofSolvers),
            issuer is not ClusterIssuer
        );
        SolverProblems = [.. ofSolvers.Distinct()];
        if (SolverProblems.Count > 0)
            _problems.AddRange(SolverProblems);
        else if (issuer is ClusterIssuer record)
        {
            Acme = record.Spec.Acme;
            spec.Require(!acme.Exists || Acme is not null, "acme", record.Spec.WhyUnsupported() ?? "is invalid");
        }
        else if (acme.Exists)
            Acme = ReadAcme(acme, $"{json.Field("acme")}");

        static string[] Urls(SpecReader parent, string name) => parent.Texts(name, "a URL", CertificateNames.IsAscii);
    }

    public Resource Resource { get; }

    /// <summary>Set if it is a usable ACME issuer.</summary>
    public AcmeIssuer? Acme { get; }

    public AcmeSolvers Solvers { get; }

    public IReadOnlyList<(string Path, ErrorMessage Message)> SolverProblems { get; }

    public string? CaSecretName { get; }

    public IReadOnlyList<string> CrlUrls { get; }

    public IReadOnlyList<string> OcspUrls { get; }

    public IReadOnlyList<string> IssuerUrls { get; }

    /// <summary>Why its spec can't be used, as "path: why".</summary>
    public string? Problem => Acme is null && _problems is [var (path, why), ..] ? $"{path}: {why}" : null;

    /// <summary>Of the Secret with its ACME account key.</summary>
    public string AccountNamespace => Resource is ClusterIssuer ? Namespace.Default : Resource.Namespace;

    public static IssuerView Of(Resource issuer) => Views.GetValue(issuer, each => new(each));

    /// <param name="namespace">Empty for a ClusterIssuer.</param>
    public static IssuerView? Find(ClusterState state, string @namespace, string name) =>
        state.Find<Resource>(@namespace.Length == 0 ? ClusterIssuer.KindName : CertManagerApi.Issuers, @namespace, name)
            is { } found
            ? Of(found)
            : null;

    /// <summary>Those that the built-in controllers act on.</summary>
    public static IEnumerable<IssuerView> All(ClusterState state) =>
        CertManagerApi.IsOn(state)
            ? state.All<Resource>(ClusterIssuer.KindName).Concat(state.All<Resource>(CertManagerApi.Issuers)).Select(Of)
            : [];

    /// <summary>An Issuer reads only its own namespace.</summary>
    public Secret? FindSecret(ClusterState state, string? name) =>
        SecretNamespaces()
            .Select(each => state.Find<Secret>(Secret.KindName, each, name ?? ""))
            .FirstOrDefault(each => each is not null);

    public string DescribeSecret(string name) =>
        $"Secret {string.Join(" or ", SecretNamespaces().Select(each => $"{each}/{name}"))}";

    /// <summary>Null if it can issue, as far as the state shows.</summary>
    public (string Reason, string Message)? WhyNotReady(ClusterState state) =>
        Problem is { } problem ? ("InvalidConfig", problem)
        : CaSecretName is null ? null
        : FindSecret(state, CaSecretName) is not { } secret
            ? ("ErrGetKeyPair", $"{DescribeSecret(CaSecretName)} does not exist")
        : KeyPair.In(secret) is not { IsCa: true }
            ? (
                "ErrInvalidKeyPair",
                $"Secret {secret.Namespace}/{secret.Name} has no CA certificate with its RSA or ECDSA key"
            )
        : null;

    string[] SecretNamespaces() =>
        Resource is not ClusterIssuer ? [Resource.Namespace]
        : Acme is null ? [ClusterResourceNamespace, Namespace.Default]
        : [Namespace.Default, ClusterResourceNamespace];

    AcmeIssuer? ReadAcme(SpecReader acme, string json)
    {
        acme.Require(
            Uri.TryCreate(acme.Text("server"), UriKind.Absolute, out var url) && url.Scheme == Uri.UriSchemeHttps,
            "server",
            "must be an https URL"
        );
        acme.Object("privateKeySecretRef").ObjectName("name");
        try
        {
            return _problems.Count == 0 ? ModelJson.Decode<AcmeIssuer>(Encoding.UTF8.GetBytes(json)) : null;
        }
        catch (JsonException invalid)
        {
            _problems.Add(
                ($"spec.acme{invalid.Path?.TrimStart('$')}", "lacks a required field, or has the wrong type")
            );
            return null;
        }
    }
}
