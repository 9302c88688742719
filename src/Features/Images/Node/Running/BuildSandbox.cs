using System.Diagnostics;
using Orchestrator.Contracts.Native;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Cni;
using Orchestrator.NodeAgent.Networking.Names;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Builds.Running;

/// <summary>A build's container and its network, which is connected as a pod's is when a step first needs it.</summary>
sealed class BuildSandbox(
    NodeAgentOptions options,
    AgentNetwork network,
    PolicyFilter policies,
    Upstream names,
    Workspace workspace
)
{
    public const string Hostname = "build";

    readonly PodNamespaces _namespaces = new(Path.Combine(workspace.RunDirectory, "ns"));
    readonly string _runtimeRoot = Path.Combine(workspace.RunDirectory, "runtime");
    readonly string _connected = Path.Combine(workspace.DataDirectory, "connected");
    readonly CniPods _cni = new(
        new NetworkNamespace(options.NetworkNamespace),
        options.CniConfigurations,
        options.CniPlugins,
        _ => Path.Combine(workspace.DataDirectory, "cni.json")
    );
    PodAddresses? _addresses;

    /// <summary>One of <see cref="PodEgress"/>.</summary>
    public string Egress { get; init; } = PodEgress.Web;

    public string Cgroup => $"{options.CgroupRoot}/{workspace.Id}";

    public System.Net.IPAddress? NameServer => network.NameServer;

    /// <summary>The pod whose network settings a step has.</summary>
    public Pod Pod { get; } =
        new()
        {
            Metadata = new ObjectMeta
            {
                Name = workspace.Id,
                Namespace = Namespace.Default,
                Uid = workspace.Id,
            },
            Spec = new PodSpec { Containers = [], Hostname = Hostname },
        };

    /// <summary>The path of the connected network namespace.</summary>
    public string Connect(CancellationToken cancel)
    {
        if (_addresses is null)
        {
            NetworkReadiness.WaitAsync(options, network, cancel).GetAwaiter().GetResult();
            File.WriteAllBytes(_connected, []);
            _namespaces.Make(Hostname, hostNetwork: false);
            var given = _cni.IsChosen
                ? _cni.AttachAsync(Pod, _namespaces.Network, cancel).GetAwaiter().GetResult().Addresses
                : network.Node.Attach(workspace.Id, _namespaces, RangeOfNode());
            // Without a namespace, so that no NetworkPolicy selects it.
            var filtered = (Pod with { Metadata = Pod.Metadata with { Namespace = null } }).Annotated(
                PodEgress.Annotation,
                Egress
            );
            policies
                .AdmitAsync(new(filtered, $"{given.Ipv4}", given.Ipv6?.ToString()), cancel)
                .GetAwaiter()
                .GetResult();
            _addresses = given;
        }

        return _namespaces.Network;
    }

    /// <summary>Writes hosts and resolv.conf for one step, which may change them.</summary>
    public IEnumerable<ContainerMount> WriteEtc(IReadOnlyDictionary<string, string> hosts)
    {
        var directory = workspace.NewPath();
        // Without search domains: a build does not belong to a namespace, and each would cost a query for every name.
        var resolver = ResolvConf.For(Pod, network.NameServer?.ToString(), names.Machine()) with
        {
            Searches = names.Machine().Searches,
            Options = [],
        };
        PodEtc.Write(directory, Pod, [_addresses?.Ipv4.ToString() ?? "127.0.0.1"], resolver);
        File.AppendAllLines(Path.Combine(directory, "hosts"), hosts.Select(host => $"{host.Value}\t{host.Key}"));
        return ((string[])["hosts", "resolv.conf"]).Select(name => new ContainerMount(
            Path.Combine(directory, name),
            $"/etc/{name}",
            ReadOnly: false
        ));
    }

    /// <summary>Runs a container to its end. No process of it is left when this returns or throws.</summary>
    /// <param name="relay">Reads one of the container's two outputs to its end.</param>
    public async Task<int> RunAsync(byte[] config, Func<Stream, Task> relay, CancellationToken cancel)
    {
        var bundle = PrivateDirectory.Make(workspace.NewRunPath());
        await File.WriteAllBytesAsync(Path.Combine(bundle, "config.json"), config, cancel);
        OciRuntime runtime = new(options.RuntimeProgram, _runtimeRoot);
        using var process = ExternalProgram.Start(
            runtime.Command(workspace.Id, "run", "--bundle", bundle, workspace.Id)
        );
        using StreamReader output = process.StandardOutput,
            errors = process.StandardError;
        process.StandardInput.Close();
        var relaying = Task.WhenAll(relay(output.BaseStream), relay(errors.BaseStream));
        try
        {
            await process.WaitForExitAsync(cancel);
        }
        finally
        {
            await StopAsync(process);
            await relaying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await relaying;
        return process.ExitCode;
    }

    /// <summary>Removes whatever is there of the container and the network.</summary>
    public async Task RemoveAsync()
    {
        await RemoveContainerAsync();
        if (!File.Exists(_connected))
            return;
        await _cni.DetachAsync(workspace.Id, _namespaces.Network, CancellationToken.None);
        network.Node.Detach(workspace.Id);
        await policies.ForgetAsync(workspace.Id, CancellationToken.None);
    }

    AddressRange RangeOfNode() =>
        network.Pods is null
            ? throw new BuildException("the node has no pod network yet; build again in a moment")
            : network.OwnRange;

    async Task StopAsync(Process runtime)
    {
        runtime.Kill();
        await runtime.WaitForExitAsync(CancellationToken.None);
        await RemoveContainerAsync();
    }

    async Task RemoveContainerAsync()
    {
        if (!Directory.Exists(_runtimeRoot))
            return;
        OciRuntime runtime = new(options.RuntimeProgram, _runtimeRoot);
        if (runtime.Knows(workspace.Id))
            await runtime.ForceDeleteAsync(workspace.Id, CancellationToken.None);
        // A runtime that was killed while it created the container has no record of these.
        await LeftoverProcesses.KillAsync(Cgroup, CancellationToken.None);
        PodCgroups.Remove(Cgroup);
    }
}
