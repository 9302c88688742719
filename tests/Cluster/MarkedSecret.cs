using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>A Secret with recognizable values, used as a variable, a volume and a TLS key on the first host.</summary>
sealed class MarkedSecret
{
    readonly TestCluster _cluster;
    readonly string _certificate;
    readonly string _keyPart;

    public MarkedSecret(TestCluster cluster)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=marked.example", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("marked.example");
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddHours(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        var pem = key.ExportPkcs8PrivateKeyPem();
        (_cluster, _certificate, _keyPart) = (cluster, $"{cluster.Lan.Directory}/marked.crt", pem.Split('\n')[2][..24]);
        File.WriteAllText(_certificate, certificate.ExportCertificatePem());
        Manifest = $$"""
            apiVersion: v1
            kind: Secret
            metadata: {name: marked}
            type: kubernetes.io/tls
            stringData:
              password: {{Password}}
              tls.crt: {{JsonSerializer.Serialize(certificate.ExportCertificatePem())}}
              tls.key: {{JsonSerializer.Serialize(pem)}}
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: marked, labels: {app: marked} }
            spec:
              terminationGracePeriodSeconds: 1
              nodeSelector: {kubernetes.io/hostname: {{Host.Name}} }
              volumes: [{name: secret, secret: {secretName: marked} }]
              containers:
                - name: web
                  image: hello:1
                  command: [/bin/sh, -c, 'echo "$PASSWORD $(cat /secret/password)" >/dev/shm/index.html; exec httpd -f -p 8080 -h /dev/shm']
                  env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: marked, key: password} } }]
                  volumeMounts: [{name: secret, mountPath: /secret}]
            ---
            {{Given.Service("marked")}}
            ---
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: marked}
            spec:
              tls: [{hosts: [marked.example], secretName: marked}]
              rules:
                - host: marked.example
                  http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: marked, port: {number: 80} } } }]}
            """;
    }

    public string Password { get; } = $"marked{Guid.NewGuid():N}";

    public string Manifest { get; }

    public LanHost Host => _cluster.Hosts[0];

    /// <summary>Waits until the pod shows its variable and its file, over TLS with the Secret's key.</summary>
    public Task IsServedAsync() =>
        _cluster.HoldsAsync(
            async () =>
            {
                var page = await Host.CurlAsync(
                    "--cacert",
                    _certificate,
                    "--resolve",
                    $"marked.example:443:{Host.Address}",
                    "https://marked.example/"
                );
                return page.Output == $"{Password} {Password}\n";
            },
            "the page with the Secret"
        );

    /// <summary>The data directories, daemon logs, plans and backups are all in the network's directory.</summary>
    public async Task<IReadOnlyList<string>> FilesWithItAsync() =>
        [
            .. await SecretScanner.FindAsync(Password, _cluster.Lan.Directory),
            .. await SecretScanner.FindAsync(_keyPart, _cluster.Lan.Directory),
        ];
}
