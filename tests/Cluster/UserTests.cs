using System.Text.Json.Nodes;
using Orchestrator.Cluster.Clients;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.Cluster;

[Collection(OnTheAccessServer.Name)]
public sealed class UserTests(JoiningServer cluster)
{
    static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    [CondaFact(TestNamespace.Kubectl)]
    public async Task A_user_works_in_one_namespace_with_both_clients_until_a_revocation_ends_their_streams()
    {
        await AdminAsync("create namespace shop");
        var added = (await cluster.OrchAsync("user add deploy --role edit -n shop".Split(' '))).Succeeded();
        Assert.Contains("namespace shop now enforces the Pod Security level baseline", added.Error);
        Assert.Contains("would also get", (await cluster.OrchAsync("user add deploy --app blog".Split(' '))).Error);
        Assert.DoesNotContain("blog", await AdminAsync("get namespaces"));
        var config = await WriteAsync("deploy.yaml", added.Output);
        await Shell.RunAsync(Kubectl(config, "create configmap first"));
        await Shell.RunAsync(Orch(config, "create secret generic second --from-literal=k=never-audited"));
        Assert.Contains(
            "User \"deploy\" cannot list resource \"secrets\"",
            (await Shell.TryAsync(Orch(config, "get secrets -n default"))).Error
        );
        Assert.Matches(@"\sdeploy\s", await AdminAsync("history configmap/first -n shop"));
        Assert.Matches(@"deploy +Active +shop/edit", await AdminAsync("user ls"));

        await using var rest = RunningProgram.Start(
            Kubectl(config, "get --raw /api/v1/namespaces/shop/configmaps?watch=true")
        );
        await using var grpc = RunningProgram.Start(Orch(config, "get configmaps -w"));
        await Task.WhenAll(rest.PrintsAsync("first"), grpc.PrintsAsync("first"));
        await AdminAsync("user revoke deploy");
        await Task.WhenAll(rest.EndedAsync(Deadline), grpc.EndedAsync(Deadline));
        Assert.Contains("revoked", grpc.Output);
        Assert.Matches(@"deploy +Revoked +<none>", await AdminAsync("user ls"));

        var audit = await File.ReadAllLinesAsync(Path.Combine(cluster.Server.DataDirectory, "audit", "audit.log"));
        Assert.DoesNotContain(audit, line => line.Contains("never-audited"));
        var events = audit
            .Where(line => line.Contains("\"username\":\"deploy\""))
            .Select(line => JsonNode.Parse(line))
            .OfType<JsonNode>()
            .Select(each =>
                $"{each["verb"]} {each.At("objectRef.resource")}/{each.At("objectRef.name")} {each.At("responseStatus.code")}"
            )
            .ToList();
        Assert.All(["create configmaps/first 201", "create secrets/second 200", "list secrets/ 403"], wanted =>
            Assert.Single(events, wanted)
        );
        Assert.Equal(2, events.Count(each => each == "watch configmaps/ 200"));
    }

    [Fact]
    public async Task A_kubeconfigs_key_names_its_algorithm_and_works_over_TLS_1_2()
    {
        var config = await AdminAsync("user add legacy --role view -n default");
        Assert.StartsWith("-----BEGIN EC PRIVATE KEY-----", Field("client-key"));

        var response = await cluster.Lan.Outer.RunAsync(
            "curl",
            "-sSf",
            "--tls-max",
            "1.2",
            "--cacert",
            await WriteAsync("ca.pem", Field("certificate-authority")),
            "--cert",
            await WriteAsync("legacy.pem", $"{Field("client-certificate")}\n{Field("client-key")}"),
            $"https://{cluster.Server.Address}:6440/api/v1/namespaces/default/pods"
        );

        Assert.Contains("PodList", response.Output);

        string Field(string name) =>
            System.Text.Encoding.ASCII.GetString(
                Convert.FromBase64String(config.Split($"{name}-data: ")[1].Split('\n')[0].Trim('"', '\''))
            );
    }

    [Fact]
    public async Task A_revoked_admin_certificate_is_replaced_on_the_server()
    {
        var (written, old) = (
            Path.Combine(cluster.Server.DataDirectory, "admin.json"),
            await File.ReadAllTextAsync(cluster.Config)
        );
        await AdminAsync("user revoke admin");
        await Eventually.HoldsAsync(
            async () => (await Shell.TryAsync(Orch(written, "user ls"))).ExitCode == 0,
            "a new admin.json"
        );
        File.Copy(written, cluster.Config, overwrite: true);
        Assert.Contains(
            "revoked",
            (await Shell.TryAsync(Orch(await WriteAsync("old.json", old), "get secrets"))).Error
        );
    }

    [CondaFact(TestNamespace.Kubectl)]
    public async Task An_approved_signing_request_makes_a_user_and_never_a_server()
    {
        var (admin, key) = (
            await WriteAsync("admin.yaml", await AdminAsync("kubeconfig")),
            $"{cluster.Lan.Directory}/asked.key"
        );
        var request = await Shell.RunAsync(
            "openssl",
            "req",
            "-new",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-keyout",
            key,
            "-subj",
            "/CN=asked/OU=server/O=team+O=ops"
        );
        await AdminAsync(
            "apply -f "
                + await WriteAsync(
                    "asked.yaml",
                    $$"""
                    apiVersion: certificates.k8s.io/v1
                    kind: CertificateSigningRequest
                    metadata: {name: asked}
                    spec:
                      request: {{Convert.ToBase64String(System.Text.Encoding.ASCII.GetBytes(request.Output))}}
                      signerName: kubernetes.io/kube-apiserver-client
                      usages: [client auth]
                    """
                )
        );
        await Shell.RunAsync(Kubectl(admin, "certificate approve asked"));
        var issued = await Eventually.GetAsync(
            async () => JsonNode.Parse(await AdminAsync("get csr asked -o json"))?.At("status.certificate"),
            "the certificate"
        );
        var config = await WithUserAsync(admin, $"client-certificate-data: {issued}\n    client-key: asked.key");
        Assert.Matches(
            @"Username +asked\s+Groups +\[(team ops|ops team) system:authenticated\]",
            (await Shell.RunAsync(Kubectl(config, "auth whoami"))).Output
        );
        await AdminAsync("user revoke asked");
        Assert.Contains("revoked", (await Shell.TryAsync(Orch(config, "get pods"))).Error);

        var token = (await Shell.RunAsync(Kubectl(admin, "create token default"))).Output.Trim();
        Assert.Contains(
            "User \"system:serviceaccount:default:default\" cannot list",
            (await Shell.TryAsync(Orch(await WithUserAsync(admin, $"token: {token}"), "get pods"))).Error
        );
    }

    async Task<string> WithUserAsync(string kubeconfig, string fields) =>
        await WriteAsync(
            "other.yaml",
            System.Text.RegularExpressions.Regex.Replace(
                await File.ReadAllTextAsync(kubeconfig),
                @"client-certificate-data: \S+\s+client-key-data: \S+",
                fields
            )
        );

    async Task<string> AdminAsync(string line) => (await cluster.OrchAsync(line.Split(' '))).Succeeded().Output;

    async Task<string> WriteAsync(string name, string text)
    {
        var path = Path.Combine(cluster.Lan.Directory, name);
        await File.WriteAllTextAsync(path, text);
        return path;
    }

    IReadOnlyList<string> Orch(string config, string line) =>
        cluster.Lan.Outer.Enter([Programs.Orch, "--kubeconfig", config, .. line.Split(' ')]);

    IReadOnlyList<string> Kubectl(string config, string line) =>
        cluster.Lan.Outer.Enter([
            CondaPrograms.PathOf(TestNamespace.Kubectl),
            $"--kubeconfig={config}",
            $"--cache-dir={cluster.Lan.Directory}/cache",
            .. line.Split(' '),
        ]);
}
