using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Values;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>The spec of a Certificate, valid or not. Source: cert-manager, cert-manager.io/v1.</summary>
public sealed class CertificateSpec
{
    static readonly ConditionalWeakTable<Resource, CertificateSpec> Views = [];

    /// <summary>A renewBefore just under the duration must not keep a core busy with new keys.</summary>
    static readonly TimeSpan MinAge = TimeSpan.FromSeconds(10);

    readonly List<(string Path, ErrorMessage Message)> _problems = [];
    readonly TimeSpan? _renewBefore;
    readonly int _renewPercent;

    CertificateSpec(Unstructured certificate)
    {
        var spec = new SpecReader(certificate.Field("spec"), "spec", _problems);
        SecretName = spec.ObjectName("secretName");
        var issuer = spec.Object("issuerRef");
        (IssuerName, IssuerGroup) = (issuer.ObjectName("name"), issuer.Text("group"));
        var isExternal = IssuerGroup is not ("" or CertManagerApi.Group);
        IssuerKind = isExternal ? issuer.Text("kind") : issuer.OneOf("kind", "Issuer", ClusterIssuer.KindName);
        (Names, Usages, Key, Outputs) = (new(spec), new(spec), new(spec), new(spec));

        Duration = spec.Duration("duration", TimeSpan.FromHours(1)) ?? TimeSpan.FromDays(90);
        _renewBefore = spec.Duration("renewBefore", TimeSpan.FromMinutes(5));
        _renewPercent = spec.Number("renewBeforePercentage");
        spec.Require(_renewBefore is null || _renewBefore < Duration, "renewBefore", "must be less than the duration");
        spec.Require(_renewPercent is >= 0 and < 100, "renewBeforePercentage", "must be from 1 to 99");
        spec.Require(
            _renewPercent == 0 || _renewBefore is null,
            "renewBeforePercentage",
            "can't be set with renewBefore"
        );

        // Both hold with any value: they are about CertificateRequests, of which none is made.
        spec.Number("revisionHistoryLimit");
        spec.Flag("encodeUsagesInRequest");

        var unsupported = Array.FindAll(["nameConstraints", "otherNames", "renewal"], spec.Has).FirstOrDefault()
            ?? (isExternal ? "issuerRef.group" : null)
            ?? (Key.Algorithm == "Ed25519" ? "privateKey.algorithm" : null)
            ?? (Names.IsSupported ? null : "literalSubject");
        Unsupported = unsupported is null
            ? null
            : $"spec.{unsupported}: this value is not supported by the built-in controller, so no certificate is issued";
        Unknown = [.. spec.Unread];
    }

    public string SecretName { get; }

    public string IssuerName { get; }

    public string IssuerKind { get; }

    public string IssuerGroup { get; }

    public CertificateNames Names { get; }

    public CertificateUsages Usages { get; }

    public PrivateKeySpec Key { get; }

    public SecretOutputs Outputs { get; }

    public TimeSpan Duration { get; }

    public IReadOnlyList<(string Path, ErrorMessage Message)> Problems => _problems;

    /// <summary>Why one that is valid upstream is not issued here.</summary>
    public string? Unsupported { get; }

    /// <summary>The paths of fields that cert-manager does not have either.</summary>
    public IReadOnlyList<string> Unknown { get; }

    /// <summary>Of what goes into the certificate. Secrets store it, so a change of its format reissues them all.</summary>
    public string Digest => field ??= DigestOf(Names.Canonical, Usages.Canonical, Key.Canonical, $"{Duration.Ticks}");

    public static CertificateSpec Of(Resource certificate) =>
        Views.GetValue(certificate, each => new((Unstructured)each));

    /// <summary>By the actual lifetime, which an ACME server chooses itself.</summary>
    public DateTimeOffset RenewalOf(DateTimeOffset notBefore, DateTimeOffset notAfter)
    {
        var life = notAfter - notBefore;
        var ahead =
            _renewBefore is { } asked && asked < life
                ? asked
                : life * (_renewPercent is > 0 and < 100 ? _renewPercent / 100.0 : 1 / 3.0);
        return life <= MinAge
            ? notAfter
            : notBefore.AddSeconds(Math.Round(Math.Max((life - ahead).TotalSeconds, MinAge.TotalSeconds)));
    }

    internal static string DigestOf(params IEnumerable<string?> parts) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', parts))), 0, 12);
}
