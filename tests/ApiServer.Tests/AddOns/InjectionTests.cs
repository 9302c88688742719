using System.Security.Cryptography.X509Certificates;
using Orchestrator.ApiServer.Tests.Hooks;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.CustomResources.TestCrds;

namespace Orchestrator.ApiServer.Tests.AddOns;

public sealed class InjectionTests : CertificateTest
{
    internal const string Webhooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";

    const string Bundle = "webhooks.0.clientConfig.caBundle";

    [Fact]
    public async Task A_webhook_with_a_self_signed_certificate_without_a_subject_is_called()
    {
        await Server.OrchApplyAsync(Certificate("hook", "ipAddresses: [127.0.0.1]"));
        await ReadyAsync("hook");
        using var certificate = X509Certificate2.CreateFromPem(Text("hook", "tls.crt"), Text("hook", "tls.key"));
        await using var hook = await TestWebhook.StartAsync(certificate: certificate);
        var manifest = Webhook(
            "a.example.com",
            $"{CaInjection.FromCertificate}: default/hook",
            $"url: 'https://127.0.0.1:{hook.Port}/a'"
        );

        await Server.Api.PatchAsync($"{Webhooks}/a?fieldManager=helm", manifest, ApiClient.ApplyPatch);
        var injected = (await WaitAsync($"{Webhooks}/a", each => each.At(Bundle) is not null)).At(Bundle);
        var again = await Server.Api.PatchAsync($"{Webhooks}/a?fieldManager=helm", manifest, ApiClient.ApplyPatch);
        await Server.OrchApplyAsync(Custom("v1", kind: "ConfigMap"));

        Assert.Equal(injected, again.At(Bundle));
        Assert.NotEmpty(hook.Reviews);
        (await Server.Api.SendAsync("DELETE", $"{Secrets}/hook")).Succeeded();
        await ReadyAsync("hook", 2);
        await WaitAsync($"{Webhooks}/a", each => each.At(Bundle) == SecretOf("hook")?.Data["ca.crt"]);
    }

    [Fact]
    public async Task A_Secret_is_injected_only_with_its_consent()
    {
        const string Service = "service: {name: a, namespace: default}",
            CrdBundle = "spec.conversion.webhook.clientConfig.caBundle";
        const string Conversion =
            $"strategy: Webhook, webhook: {{conversionReviewVersions: [v1], clientConfig: {{{Service}}}}}";
        await Server.OrchApplyAsync(
            Certificate("ca"),
            Crd(
                "example.com",
                Version("v1"),
                patch: $"{{metadata: {{annotations: {{{CaInjection.FromSecret}: default/ca}}}}, spec: {{conversion: {{{Conversion}}}}}}}"
            ),
            Custom(
                "apiregistration.k8s.io/v1",
                $"spec: {{group: a.example, version: v1, groupPriorityMinimum: 1, versionPriority: 1, {Service}}}",
                $"v1.a.example, annotations: {{{CaInjection.FromApiServer}: 'true'}}",
                "APIService"
            )
        );
        await ReadyAsync("ca");
        Assert.NotNull(
            (await Server.Api.GetAsync("/apis/apiregistration.k8s.io/v1/apiservices/v1.a.example")).At("spec.caBundle")
        );
        Assert.Null((await Server.Api.GetAsync($"{CrdPath}/widgets.example.com")).At(CrdBundle));

        await Server.Api.PatchAsync(
            $"{Secrets}/ca",
            ToJson($"{{metadata: {{annotations: {{{CaInjection.AllowDirect}: 'true'}}}}}}")
        );

        await WaitAsync($"{CrdPath}/widgets.example.com", each => each.At(CrdBundle) == SecretOf("ca")?.Data["ca.crt"]);
    }

    internal static string Webhook(string name, string annotations, string client) =>
        Custom(
            "admissionregistration.k8s.io/v1",
            $"webhooks: [{{name: {name}, clientConfig: {{{client}}}, sideEffects: None, admissionReviewVersions: [v1], timeoutSeconds: 30, "
                + "rules: [{apiGroups: [''], apiVersions: [v1], resources: [configmaps], operations: [CREATE]}]}]",
            $"a, annotations: {{{annotations}}}",
            "ValidatingWebhookConfiguration"
        );
}
