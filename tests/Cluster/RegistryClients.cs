using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Real registry clients where users are, with a home of their own that trusts the cluster's CA.</summary>
sealed class RegistryClients(TestCluster cluster)
{
    string _password = "";

    /// <summary>Short, because podman limits the length of its run directory.</summary>
    public string Home { get; } =
        Directory.CreateDirectory($"{cluster.Lan.Directory}/c-{Path.GetRandomFileName()[..8]}").FullName;

    public IReadOnlyList<string> Environment =>
        [
            "env",
            "-C",
            Home,
            $"HOME={Home}",
            $"DOCKER_CONFIG={Home}",
            $"REGISTRY_AUTH_FILE={Home}/config.json",
            $"SSL_CERT_FILE={Home}/ca.crt",
        ];

    public static string AddressOf(LanHost server) => $"{server.Address}:6440";

    /// <param name="login">A client's login command, without its options.</param>
    public async Task LogInAsync(LanHost server, params string[] login)
    {
        await cluster.KubeconfigAsync(server); // waits until its certificate names its address
        if (_password.Length == 0)
            _password = (await cluster.OrchAsync("image", "token", "--ca-file", $"{Home}/ca.crt")).Output;
        (
            await Shell.TryAsync(_password, Command([.. login, "-u", "anyone", "--password-stdin", AddressOf(server)]))
        ).Succeeded();
    }

    public async Task<string> RunAsync(params string[] command) =>
        (await Shell.RunAsync(Command(command))).Output.Trim();

    public IReadOnlyList<string> Command(params string[] command) =>
        cluster.Lan.Outer.Enter([
            .. Environment,
            .. command[0] switch
            {
                "crane" or "oras" => (string[])[CondaPrograms.PathOf(command[0])],
                "podman" =>
                [
                    "podman",
                    $"--root={Home}/storage",
                    $"--runroot={Home}/run",
                    $"--tmpdir={Home}/tmp",
                    "--storage-driver=vfs",
                    "--cgroup-manager=cgroupfs",
                    "--events-backend=none",
                ],
                var other => [other],
            },
            .. command[1..],
        ]);
}
