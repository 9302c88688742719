using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Validation;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.ApiServer.Certificates;

/// <summary>Does the work of cert-manager's webhook, and warns of what the built-in controller does not implement.</summary>
sealed class CertificateAdmission : IAdmissionPlugin
{
    static readonly RequestAttributes ManageIssuers = new("update", CertManagerApi.Group, "clusterissuers");

    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (write is not { Operation: Create or Update, Resource: { } resource })
            return write;
        if (resource.Key.Kind == CertManagerApi.Certificates && CertManagerApi.IsOn(draft.State))
        {
            draft.ReportNew(write, each => InputLimits.Reported(ProblemsOf(CertificateSpec.Of(each))));
            CheckSubordinateCa(draft, write, resource);
        }

        // Under cert-manager's CRD, any solver is stored.
        if (resource is ClusterIssuer && draft.Registry.FindFor(resource)?.Custom is null)
            draft.ReportNew(write, each => InputLimits.Reported(IssuerView.Of(each).SolverProblems));

        return
            WarningsOf(draft, resource).Take(InputLimits.MaxProblems).ToList() is [_, ..] warnings
            && CertManagerApi.IsOn(draft.State)
            ? write with
            {
                Warnings = [.. write.Warnings, .. warnings],
            }
            : write;
    }

    static IEnumerable<(string Path, ErrorMessage Message)> ProblemsOf(CertificateSpec spec)
    {
        var secret = new Secret
        {
            Metadata = new()
            {
                Name = "template",
                Namespace = Namespace.Default,
                Labels = spec.Outputs.Labels,
                Annotations = spec.Outputs.Annotations,
            },
        };
        return spec.Problems.Concat(
            new ObjectRules(Namespaced: true, AsUpstream: true)
                .CheckCreate(secret)
                .Select(each => ($"spec.secretTemplate{each.Path["metadata".Length..]}", each.Message))
        );
    }

    // With a CA under a shared one, a team could sign for the hosts of any other.
    static void CheckSubordinateCa(Draft draft, WriteStep write, Resource certificate)
    {
        if (
            CertificateSpec.Of(certificate) is { Usages.IsCa: true, IssuerKind: ClusterIssuer.KindName } spec
            && IssuerView.Find(draft.State, "", spec.IssuerName) is null or { CaSecretName: not null }
            && draft.State.Find(certificate.Key)?.SameSpecAs(certificate) != true
            && draft
                .State.All<Namespace>(Namespace.KindName)
                .Any(each => each.Metadata.Annotations.ContainsKey(NamespaceGrants.Hosts))
            && !Authorization.Allows(draft.State, draft.Caller, ManageIssuers)
        )
            draft.Problems.Add(
                new(
                    write.Index,
                    "spec.isCA",
                    $"a CA under a ClusterIssuer needs the right to {ManageIssuers}",
                    ProblemKind.Forbidden
                )
                {
                    Key = write.Key,
                }
            );
    }

    static IEnumerable<string> WarningsOf(Draft draft, Resource resource) =>
        resource.Key.Kind switch
        {
            CertManagerApi.Certificates when CertificateSpec.Of(resource) is var spec => spec
                .Unknown.Select(path => $"{path}: unknown field; it has no effect")
                .Prepend(spec.Unsupported)
                .OfType<string>(),
            CertManagerApi.Issuers => OfIssuer(draft, resource).Concat(IgnoredSolverFields(resource)),
            ClusterIssuer.KindName => IssuerView
                .Of(resource)
                .SolverProblems.Select(each => $"{each.Path}: {each.Message}; no certificate is issued")
                .Concat(IgnoredSolverFields(resource)),
            Ingress.KindName or Gateway.KindName => RouteCertificateShim
                .IgnoredAnnotations(draft.State, resource)
                .Select(name => $"metadata.annotations.{name}: has no effect here; write a Certificate instead"),
            var kind when CaInjection.Targets.Contains(kind) => resource
                .Metadata.Annotations.Where(each =>
                    each.Key is CaInjection.FromCertificate or CaInjection.FromSecret
                    && each.Value.Split('/') is not [not "", not ""]
                )
                .Select(each => $"metadata.annotations.{each.Key}: must be NAMESPACE/NAME; no CA is injected"),
            _ => [],
        };

    static IEnumerable<string> IgnoredSolverFields(Resource issuer) =>
        IssuerView
            .Of(issuer)
            .Solvers.Ignored.Select(path =>
                path.EndsWith(".selector", StringComparison.Ordinal)
                    ? $"{path}: has no effect unless the issuer has a dns01 solver"
                    : $"{path}: has no effect beside http01"
            );

    // An Issuer has the spec of a ClusterIssuer, whose record says which fields are implemented.
    static IEnumerable<string> OfIssuer(Draft draft, Resource issuer)
    {
        if (IssuerView.Of(issuer).Problem is { } problem)
            return [$"{problem}; no certificate is issued"];
        var document = SourceForm.JsonOf(issuer);
        document["kind"] = ClusterIssuer.KindName;
        document.Remove("status");
        var own = draft.Registry.BuiltIn.FindByStorageName(ClusterIssuer.KindName)!; // it is built in
        var (record, ignored) = RecordProjection.Of(document, own, draft.Registry.FindFor(issuer)?.Custom?.Structural);
        return ignored
            .Select(path => $"{path}: is stored but has no effect here")
            .Prepend(SourceForm.SpecOf(record)?.WhyUnsupported())
            .OfType<string>();
    }
}
