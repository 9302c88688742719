using System.Net;
using System.Net.Sockets;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Kubernetes.Conformance.Targets;

/// <summary>A cluster that tests run against. It is started by the first test that needs it.</summary>
public sealed class Target
{
    static readonly AsyncLocal<bool> OnReference = new();
    static readonly Lazy<Task<Target>> Tested = new(() =>
        StartAsync(Kubeconfig is null ? ProductCluster.StartAsync : UseKubeconfig)
    );
    static readonly Lazy<Task<Target>> Reference = new(() => StartAsync(ReferenceCluster.StartAsync));

    readonly Stack<Func<ValueTask>> _teardown = [];
    readonly Lazy<Task<CallbackServer>> _callbacks;

    Target() => _callbacks = new(() => CallbackServer.StartAsync(this));

    /// <summary>The cluster to test; null starts one of this tree's programs.</summary>
    public static string? Kubeconfig { get; } = Environment.GetEnvironmentVariable("ORCH_CONFORMANCE_KUBECONFIG");

    /// <summary>For files that live as long as the cluster.</summary>
    public string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("conformance-").FullName;

    /// <summary>Where clients are; null for this process's own network.</summary>
    public NetworkNamespace? Network { get; set; }

    /// <summary>The address at which the API servers reach this process.</summary>
    public IPAddress CallbackAddress { get; set; } = IPAddress.Loopback;

    public bool HasNodes { get; set; } = true;

    public Connection Connection { get; private set; } = null!; // set before any test sees it

    public Task<CallbackServer> Callbacks => _callbacks.Value;

    public static void Select(bool reference) => OnReference.Value = reference;

    public static Task<Target> CurrentAsync() => (OnReference.Value ? Reference : Tested).Value;

    public static async Task StopAsync(bool reference)
    {
        if ((reference ? Reference : Tested) is { IsValueCreated: true, Value.IsCompletedSuccessfully: true } started)
            await (await started.Value).TearDownAsync();
    }

    public void OnStop(Func<ValueTask> step) => _teardown.Push(step);

    /// <returns>The paths of their archives.</returns>
    public async Task<string[]> BuildImagesAsync()
    {
        await Shell.RunAsync(RepoRoot.Below("tests", "Kubernetes.Conformance", "Image", "build.sh"), Directory);
        return System.IO.Directory.GetFiles(Directory, "*.tar");
    }

    public void Connect(string kubeconfig) => Connection = new Connection(kubeconfig, Network);

    public IReadOnlyList<string> Command(params IReadOnlyList<string> command) => Network?.Enter(command) ?? command;

    public IReadOnlyList<string> KubectlCommand(params IReadOnlyList<string> arguments) =>
        Command([CondaPrograms.PathOf("kubectl"), $"--kubeconfig={Connection.Kubeconfig}", .. arguments]);

    public async Task<Socket> NewSocketAsync(AddressFamily family) =>
        Network is null
            ? new Socket(family, SocketType.Stream, ProtocolType.Tcp)
            : await Network.NewSocketAsync(family, SocketType.Stream);

    static async Task<Target> StartAsync(Func<Target, Task> start)
    {
        var target = new Target();
        try
        {
            await start(target);
            return target;
        }
        catch
        {
            await target.TearDownAsync();
            throw;
        }
    }

    static Task UseKubeconfig(Target target)
    {
        if (Environment.GetEnvironmentVariable("ORCH_CONFORMANCE_ADDRESS") is { } address)
            target.CallbackAddress = IPAddress.Parse(address);
        target.Connect(Kubeconfig!); // the caller has checked it
        return Task.CompletedTask;
    }

    async Task TearDownAsync()
    {
        while (_teardown.TryPop(out var step))
            await step();
        System.IO.Directory.Delete(Directory, recursive: true);
    }
}
