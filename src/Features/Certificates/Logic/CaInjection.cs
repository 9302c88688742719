using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>Fills the caBundle of annotated webhooks, CRDs and APIServices. Source: cert-manager, "CA Injector".</summary>
public static class CaInjection
{
    public const string FromCertificate = $"{CertManagerApi.Group}/inject-ca-from",
        FromSecret = $"{CertManagerApi.Group}/inject-ca-from-secret",
        FromApiServer = $"{CertManagerApi.Group}/inject-apiserver-ca",
        AllowDirect = $"{CertManagerApi.Group}/allow-direct-injection";

    const string ApiServices = "APIService.apiregistration.k8s.io";

    public static IReadOnlyList<string> Targets { get; } =
    [
        ControllerSwitches.ValidatingWebhooks,
        "MutatingWebhookConfiguration.admissionregistration.k8s.io",
        Crds.StorageName,
        ApiServices,
    ];

    /// <param name="clusterCa">In PEM.</param>
    public static IEnumerable<Update> Updates(ClusterState state, Func<string> clusterCa)
    {
        foreach (var target in CertManagerApi.IsOn(state) ? Targets.SelectMany(state.All<Unstructured>) : [])
        {
            // Without a source the last bundle stays, so that a webhook keeps working while its Secret is reissued.
            if (BundleOf(state, target.Metadata.Annotations, clusterCa) is not { Length: > 0 } bundle)
                continue;
            var (field, content, configs) = ClientConfigsOf(target);
            var stale = configs.OfType<JsonObject>().Where(each => each["caBundle"]?.ToString() != bundle).ToList();
            stale.ForEach(each => each["caBundle"] = bundle);
            if (stale.Count > 0)
                yield return new Update(target.WithField(field, content));
        }
    }

    static (string Field, JsonNode? Content, IEnumerable<JsonNode?> Configs) ClientConfigsOf(Unstructured target)
    {
        if (target.Field("webhooks") is { ValueKind: JsonValueKind.Array } list && JsonArray.Create(list) is { } hooks)
            return ("webhooks", hooks, hooks.Select(each => each?["clientConfig"]));
        var spec = target.Field("spec") is { ValueKind: JsonValueKind.Object } map ? JsonObject.Create(map) : null;
        return target.Key.Kind == ApiServices
            ? (
                "spec",
                spec,
                spec?["service"] is null || spec["insecureSkipTLSVerify"]?.ToString() == "true" ? [] : [spec]
            )
            : ("spec", spec, [spec?["conversion"]?["webhook"]?["clientConfig"]]);
    }

    static string? BundleOf(ClusterState state, IReadOnlyDictionary<string, string> annotations, Func<string> clusterCa)
    {
        if (annotations.GetValueOrDefault(FromSecret)?.Split('/') is [var home, var secret])
            return CaOf(home, secret, AllowDirect, "true");
        if (annotations.GetValueOrDefault(FromCertificate)?.Split('/') is [var space, var name])
            return state.Find<Resource>(CertManagerApi.Certificates, space, name) is { } certificate
                ? CaOf(space, CertificateSpec.Of(certificate).SecretName, CertManagerApi.CertificateName, name)
                : null;
        return annotations.GetValueOrDefault(FromApiServer) == "true"
            ? Convert.ToBase64String(Encoding.UTF8.GetBytes(clusterCa()))
            : null;

        // The Secret must consent, or the annotation would read from any namespace.
        string? CaOf(string @namespace, string secretName, string consent, string value) =>
            state.Find<Secret>(Secret.KindName, @namespace, secretName) is { } found
            && found.Metadata.Annotations.GetValueOrDefault(consent) == value
                ? found.Data.GetValueOrDefault(CertManagerApi.CaKey)
                : null;
    }
}
