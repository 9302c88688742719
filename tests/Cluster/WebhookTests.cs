using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Needs a cluster of its own. WebhookTests of ApiServer.Tests and PlanAdmissionTests cover its parts in one process.</summary>
public sealed class WebhookTests
{
    /// <summary>Listens on the pod's IP only. It adds a sidecar to pods, and denies running <c>id</c> in them.</summary>
    const string Script = """
        require('https').createServer({key: process.env.PEM, cert: process.env.PEM}, async (request, reply) => {
          const {apiVersion, kind, request: {uid, object}} = await require('stream/consumers').json(request);
          const value = {name: 'sidecar', image: 'hello:1', command: ['sleep', '3600']};
          const patch = btoa(JSON.stringify([{op: 'add', path: '/spec/containers/-', value}]));
          const verdict = object.command ? {allowed: object.command[0] != 'id'} : {allowed: true, patch, patchType: 'JSONPatch'};
          reply.end(JSON.stringify({apiVersion, kind, response: {uid, ...verdict}}));
        }).listen(8443, process.env.POD_IP);
        """;

    [Fact]
    public async Task A_server_without_an_agent_calls_a_webhook_pod_and_survives_its_loss()
    {
        await using var cluster = await TestCluster.StartApartAsync();
        await cluster.ApplyAsync(Webhook());
        await cluster.ApplyAsync(Given.Site("web", replicas: 1, graceSeconds: 1));

        var pod = Assert.Single(await PodView.ReadyAsync(cluster, "web", 1));
        Assert.Equal(
            ["injected"],
            (await cluster.OrchAsync("exec", pod.Name, "-c", "sidecar", "--", "echo", "injected")).Lines
        );
        Assert.Contains(
            "denied the request",
            (await cluster.TryOrchAsync("exec", pod.Name, "-c", "web", "--", "id")).Error,
            StringComparison.Ordinal
        );

        await cluster.OrchAsync("delete", "pod", "hook");
        await cluster.HoldsAsync(
            async () => await PodView.FindAsync(cluster, "hook") is null,
            "the webhook to be gone"
        );
        await cluster.ApplyAsync(Given.Site("web", replicas: 2, graceSeconds: 1));
        await cluster.HoldsAsync(
            async () =>
                $"{(await cluster.ListAsync("deployments")).SingleOrDefault()}".Contains(
                    "failed calling webhook",
                    StringComparison.Ordinal
                ),
            "the failure in the status"
        );
        await cluster.HoldsAsync(
            async () => (await cluster.ListAsync("events")).Any(each => $"{each["reason"]}" == "FailedCreate"),
            "an Event"
        );

        await cluster.OrchAsync("delete", "mutatingwebhookconfiguration", "hook");
        Assert.Contains(await PodView.ReadyAsync(cluster, "web", 2), each => each.Name == pod.Name);
    }

    static string Webhook()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("hook.default.svc");
        using var certificate = new CertificateRequest("CN=hook", key, HashAlgorithmName.SHA256)
        {
            CertificateExtensions = { names.Build() },
        }.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
        var pem = certificate.ExportCertificatePem();
        var (secret, bundle) = (
            JsonSerializer.Serialize($"{pem}\n{key.ExportPkcs8PrivateKeyPem()}"),
            Convert.ToBase64String(Encoding.ASCII.GetBytes(pem))
        );
        return $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: hook, labels: {app: hook} }
            spec:
              terminationGracePeriodSeconds: 1
              containers:
              - name: main
                image: hello:1
                command: [/usr/bin/node, -e, {{JsonSerializer.Serialize(Script)}}]
                env:
                - {name: PEM, value: {{secret}} }
                - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP} } }
                readinessProbe: {tcpSocket: {port: 8443}, periodSeconds: 1}
                volumeMounts:
                - {name: usr, mountPath: /usr, readOnly: true}
                - {name: loader, mountPath: /lib64/ld-linux-x86-64.so.2, readOnly: true}
              volumes:
              - {name: usr, hostPath: {path: /usr} }
              - {name: loader, hostPath: {path: /lib64/ld-linux-x86-64.so.2} }
            ---
            apiVersion: v1
            kind: Service
            metadata: {name: hook}
            spec: {selector: {app: hook}, ports: [{port: 443, targetPort: 8443}]}
            ---
            apiVersion: admissionregistration.k8s.io/v1
            kind: MutatingWebhookConfiguration
            metadata: {name: hook}
            webhooks:
            - name: sidecar.example.com
              sideEffects: None
              admissionReviewVersions: [v1]
              rules: [{operations: [CREATE, CONNECT], apiGroups: [""], apiVersions: [v1], resources: [pods, pods/exec]}]
              clientConfig: {service: {namespace: default, name: hook}, caBundle: {{bundle}} }
            """;
    }
}
