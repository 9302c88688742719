using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>The labels and annotations of a Certificate's Secret. Those of other writers stay.</summary>
public static class SecretMetadata
{
    /// <summary>The names that came from the template, so that one which leaves it is removed.</summary>
    const string TemplateLabels = "certificates.orchestrator/labels",
        TemplateAnnotations = "certificates.orchestrator/annotations";

    /// <summary>Keystores are salted, so their inputs are compared and not their bytes.</summary>
    const string OutputDigest = "certificates.orchestrator/outputs";

    /// <summary>Whether the Secret has the plan's template and output formats.</summary>
    public static bool IsCurrent(ClusterState state, CertificatePlan plan) =>
        plan.Secret is { Metadata: var stored } secret
        && Of(state, plan, secret.Data) is var wanted
        && stored.Labels.ToHashSet().SetEquals(wanted.Labels)
        && stored.Annotations.ToHashSet().SetEquals(wanted.Annotations);

    public static ObjectMeta Of(ClusterState state, CertificatePlan plan, IReadOnlyDictionary<string, string> data)
    {
        var (spec, home) = (plan.Spec, plan.Certificate.Namespace);
        var metadata = plan.Secret?.Metadata ?? new() { Name = spec.SecretName, Namespace = home };
        var (labels, annotations) = (metadata.Labels.ToDictionary(), metadata.Annotations.ToDictionary());
        Apply(labels, spec.Outputs.Labels, TemplateLabels);
        Apply(annotations, spec.Outputs.Annotations, TemplateAnnotations);
        foreach (
            var name in (string[])
                [
                    ClusterIssuer.Annotation,
                    CertificateOrders.Names,
                    CertificateOrders.NotBefore,
                    CertificateOrders.NotAfter,
                ]
        )
            annotations.Remove(name);
        labels[$"controller.{CertManagerApi.Group}/fao"] = "true";
        annotations[CertManagerApi.CertificateName] = plan.Certificate.Name;
        annotations[CertManagerApi.IssuerName] = spec.IssuerName;
        annotations[CertManagerApi.IssuerKind] = spec.IssuerKind;
        annotations[CertManagerApi.IssuerGroup] = spec.IssuerGroup;
        annotations[$"{CertManagerApi.Group}/common-name"] = string.Join(',', spec.Names.CommonNames);
        annotations[$"{CertManagerApi.Group}/alt-names"] = string.Join(',', spec.Names.Dns);
        annotations[$"{CertManagerApi.Group}/ip-sans"] = string.Join(',', spec.Names.Ips);
        annotations[$"{CertManagerApi.Group}/uri-sans"] = string.Join(',', spec.Names.Uris);
        annotations[CertificatePlan.SpecDigest] = spec.Digest;
        annotations[OutputDigest] = CertificateSpec.DigestOf([
            data.GetValueOrDefault(SecretTypes.TlsKey), // keeps passwords from being guessed from the digest
            $"{spec.Key.IsPkcs8}",
            .. data.Keys.Order(StringComparer.Ordinal),
            .. spec.Outputs.Formats,
            .. spec.Outputs.Keystores.Select(each =>
                $"{each.Extension} {each.Alias} {each.IsModern} {each.PasswordIn(state, home)}"
            ),
        ]);
        return metadata with { Labels = labels, Annotations = annotations };

        void Apply(Dictionary<string, string> target, IReadOnlyDictionary<string, string> template, string list)
        {
            foreach (var name in annotations.Remove(list, out var before) ? before.Split(',') : [])
                target.Remove(name);
            foreach (var (name, value) in template)
                target[name] = value;
            if (template.Count > 0)
                annotations[list] = string.Join(',', template.Keys.Order(StringComparer.Ordinal));
        }
    }
}
