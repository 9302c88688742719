using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>SeaweedFS from conda-forge, beside the cluster, as its default BackupLocation.</summary>
static class S3Server
{
    const int Port = 8333;
    const string AccessKey = "test-access-key",
        SecretKey = "test-secret-key",
        Password = "test-repository-password";

    static int _started;

    public static IReadOnlyList<string> Secrets { get; } = [AccessKey, SecretKey, Password];

    /// <summary>For whole-cluster backups.</summary>
    public static string Target { get; } = $"s3:http://{Lan.OuterAddress}:{Port}/backups/cluster";

    /// <summary>Starts a command line that has the credentials.</summary>
    public static IReadOnlyList<string> WithCredentials { get; } =
    ["env", "-u", "AWS_SESSION_TOKEN", $"AWS_ACCESS_KEY_ID={AccessKey}", $"AWS_SECRET_ACCESS_KEY={SecretKey}"];

    public static async Task<RunningProgram> StartAsync(TestCluster cluster)
    {
        var directory = Directory.CreateDirectory($"{cluster.Lan.Directory}/s3").FullName;
        await File.WriteAllTextAsync(
            $"{directory}/users.json",
            $$"""
            {"identities": [{"name": "test", "actions": ["Admin", "Read", "Write", "List"],
              "credentials": [{"accessKey": "{{AccessKey}}", "secretKey": "{{SecretKey}}"}]}]}
            """
        );
        // SeaweedFS connects its parts by sockets in /tmp that are named by these ports. Two servers with equal ports
        // would mix their data, also across network namespaces.
        var grpc = 20_000 + (Environment.ProcessId % 256 * 32) + (Interlocked.Increment(ref _started) * 4);
        var server = RunningProgram.StartLogged(
            $"{directory}/log",
            cluster.Lan.Outer.Enter(
                RepoRoot.Below("artifacts", "conda-s3", "bin", "weed"),
                "server",
                $"-dir={directory}",
                $"-ip={Lan.OuterAddress}",
                "-master.volumeSizeLimitMB=1024",
                "-master.telemetry=false",
                "-volume.max=32",
                $"-master.port.grpc={grpc}",
                $"-volume.port.grpc={grpc + 1}",
                $"-filer.port.grpc={grpc + 2}",
                $"-s3.port.grpc={grpc + 3}",
                $"-filer.localSocket={directory}/filer.sock",
                $"-s3.localSocket={directory}/s3.sock",
                "-s3",
                $"-s3.port={Port}",
                $"-s3.config={directory}/users.json"
            )
        );
        try
        {
            await cluster.ApplyAsync(
                $$"""
                apiVersion: v1
                kind: Secret
                metadata: {name: s3, namespace: kube-system}
                stringData: {RESTIC_PASSWORD: {{Password}}, AWS_ACCESS_KEY_ID: {{AccessKey}}, AWS_SECRET_ACCESS_KEY: {{SecretKey}} }
                ---
                apiVersion: storage.orchestrator/v1
                kind: BackupLocation
                metadata: {name: default}
                spec:
                  s3: {endpoint: "http://{{Lan.OuterAddress}}:{{Port}}", bucket: backups, prefix: cluster}
                  secretRef: {namespace: kube-system, name: s3}
                  namespaces: ["*"]
                """
            );
            await cluster.HoldsAsync(
                async () =>
                    (await cluster.Lan.Outer.TryAsync("curl", "-s", $"http://{Lan.OuterAddress}:{Port}")).ExitCode == 0,
                "the S3 server"
            );
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }
}
