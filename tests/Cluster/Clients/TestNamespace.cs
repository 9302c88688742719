using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Clients;

/// <summary>A test's own Kubernetes namespace, and real clients that work in it.</summary>
/// <remarks>A command line is split at spaces; arguments that contain one follow it.</remarks>
sealed class TestNamespace : IAsyncDisposable
{
    public const string Kubectl = "kubectl";

    /// <summary>For clients that wait. Reached only when something is broken.</summary>
    public const string TimeoutFlag = "--timeout=90s";

    readonly TestCluster _cluster;
    readonly string _kubeconfig;

    TestNamespace(TestCluster cluster, string name, string kubeconfig) =>
        (_cluster, Name, _kubeconfig) = (cluster, name, kubeconfig);

    public string Name { get; }

    /// <summary>Shared by the tests of a cluster, so that discovery is cached.</summary>
    string Home => $"{_cluster.Lan.Directory}/home";

    public static async Task<TestNamespace> CreateAsync(TestCluster cluster, string name, LanHost? server = null)
    {
        var created = new TestNamespace(cluster, name, await cluster.KubeconfigAsync(server));
        Directory.CreateDirectory(created.PathOf(""));
        await created.KubectlAsync($"create namespace {name}");
        return created;
    }

    public string PathOf(string file) => $"{Home}/{Name}/{file}";

    /// <returns>The file's path.</returns>
    public async Task<string> WriteAsync(string file, string text)
    {
        await File.WriteAllTextAsync(PathOf(file), text);
        return PathOf(file);
    }

    /// <summary>Without the caller's environment, which could name another cluster.</summary>
    public IReadOnlyList<string> Command(string program, string line, params IReadOnlyList<string> more) =>
        _cluster.Lan.Outer.Enter([
            "env",
            "-i",
            "PATH=/usr/bin:/bin",
            "TERM=xterm",
            "USER=root",
            "GOGC=off", // with the next two lines, saves CPU in processes that live for a moment
            "GOMEMLIMIT=256MiB",
            "GOMAXPROCS=1",
            $"HOME={Home}",
            $"KUBECONFIG={_kubeconfig}",
            $"KUBE_EDITOR=/bin/sh {PathOf("editor")}",
            CondaPrograms.PathOf(program),
            $"--namespace={Name}",
            .. line.Split(' '),
            .. more,
        ]);

    public RunningProgram Start(string program, string line, params IReadOnlyList<string> more) =>
        RunningProgram.Start(Command(program, line, more));

    public Task<ShellResult> TryKubectlAsync(string line, params IReadOnlyList<string> more) =>
        Shell.TryAsync(Command(Kubectl, line, more));

    /// <returns>The output, trimmed.</returns>
    /// <exception cref="ShellException">kubectl failed.</exception>
    public async Task<string> KubectlAsync(string line, params IReadOnlyList<string> more) =>
        (await TryKubectlAsync(line, more)).Succeeded().Output.Trim();

    /// <summary>Runs kubectl with this text as its standard input.</summary>
    public Task<ShellResult> PipeAsync(string input, string line, params IReadOnlyList<string> more) =>
        Shell.TryAsync(input, Command(Kubectl, line, more));

    public async Task<string> ApplyAsync(string manifest, params IReadOnlyList<string> options) =>
        (await PipeAsync(manifest, "apply -f -", options)).Succeeded().Output.Trim();

    public Task<string> GetAsync(string objects, string jsonPath) =>
        KubectlAsync($"get {objects}", $"-o=jsonpath={jsonPath}");

    public Task WaitAsync(string what, string condition) =>
        KubectlAsync($"wait {what} --for={condition} {TimeoutFlag}");

    public Task<string> RolledOutAsync(string deployment) =>
        KubectlAsync($"rollout status deployment/{deployment} {TimeoutFlag}");

    /// <summary>Pods that are being deleted are left out.</summary>
    public async Task<IReadOnlyList<string>> PodsAsync(string app) =>
        [.. (await PodView.OfAppAsync(_cluster, app, Name)).Where(pod => !pod.GoesAway).Select(pod => pod.Name)];

    public async ValueTask DisposeAsync() =>
        await KubectlAsync($"delete namespace {Name} --ignore-not-found --wait=false");
}

static class ProgramOutput
{
    public static Task PrintsAsync(this RunningProgram program, string pattern) =>
        Eventually.HoldsAsync(
            () => System.Text.RegularExpressions.Regex.IsMatch(program.Output, pattern),
            pattern,
            () => program.Output
        );
}
