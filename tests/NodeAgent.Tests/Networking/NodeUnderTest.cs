using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.NodeAgent.Networking.Services;
using Orchestrator.NodeAgent.Tests.Machine;

namespace Orchestrator.NodeAgent.Tests.Networking;

sealed record PodOnNode(string Name, string Network, string Address, string? Ipv6 = null);

/// <summary>A namespace that plays a machine, with pods that answer and the filters that services and policies make.</summary>
sealed class NodeUnderTest
{
    static readonly AddressRange Range = AddressRange.Parse("10.244.1.0/24");

    public static readonly IPAddress NameServer = Range.At(1);

    readonly TemporaryDirectory _directory;
    readonly NodeNetwork _network;
    readonly ClusterNetwork _cluster;
    readonly Func<ServiceMaps> _start;
    ServiceMaps _maps;
    readonly PolicyFilter _policies;
    readonly List<IDisposable> _made;
    readonly string _name;
    NetworkObjects _objects = NetworkObjects.Empty;

    NodeUnderTest(TemporaryDirectory directory, string name, Host host, PolicyFilter policies, Ipv6Plan? ipv6, List<IDisposable> made)
    {
        (_directory, _name, Host, _policies, _made) = (directory, name, host, policies, made);
        _network = new NodeNetwork(host.Namespace, new AddressPool(directory[name + "-addresses"]), "orch0");
        _cluster = new ClusterNetwork(AddressRange.Parse("10.244.0.0/16"), Range, [], ipv6);
        Unanswered = new UnansweredConnections(host.Namespace, TimeProvider.System, NullLogger.Instance);
        _start = () => new ServiceMaps(host.Namespace, name, () => AddressRange.Parse("10.244.0.0/16"), () => ipv6, Unanswered, NullLogger.Instance);
        _maps = _start();
        made.Add(new Running(Unanswered.RunAsync));
    }

    public Host Host { get; }

    public UnansweredConnections Unanswered { get; }

    public static async Task<NodeUnderTest> MakeAsync(TemporaryDirectory directory, string name, List<IDisposable> made, Ipv6Plan? ipv6 = null)
    {
        Host host = new(directory, name);
        made.Add(host);
        PolicyFilter policies = new(host.Namespace, TimeProvider.System, NullLogger.Instance) { Network = () => new(AddressRange.Parse("10.244.0.0/16"), Range, [], ipv6) };
        made.Add(policies);
        NodeUnderTest node = new(directory, name, host, policies, ipv6, made);
        Assert.Empty(await node._network.ConfigureAsync(node._cluster, CancellationToken.None));
        await policies.RestoreAsync([], CancellationToken.None);
        await node.SetAsync();
        return node;
    }

    /// <summary>A machine that shares a link with the node, which has 192.0.2.1 there.</summary>
    public async Task<Host> NeighbourAsync(string name)
    {
        Host neighbour = new(_directory, name);
        _made.Add(neighbour);
        await Host.JoinAsync(Host, "192.0.2.1/24", neighbour, "192.0.2.9/24");
        return neighbour;
    }

    /// <summary>A pod with a server on port 8080.</summary>
    public PodOnNode Pod(string name)
    {
        var pod = new PodNamespaces(_directory[$"{_name}-{name}"]);
        pod.Make(name, hostNetwork: false);
        var addresses = _network.Attach(name, pod, Range);
        _made.Add(new Gone(pod));
        _made.Add(new PodServer(name, pod.Network, 8080));
        return new PodOnNode(name, pod.Network, addresses.Ipv4.ToString(), addresses.Ipv6?.ToString());
    }

    /// <summary>The same, for policies to select by its label <c>app</c>, which is its name.</summary>
    public async Task<PodOnNode> AdmittedAsync(string name)
    {
        var pod = Pod(name);
        await _policies.AdmitAsync(new LocalPod(Labelled(name), pod.Address, pod.Ipv6), CancellationToken.None);
        return pod;
    }

    /// <summary>A pod as the servers send one with restricted egress.</summary>
    public async Task<PodOnNode> AdmittedAsync(string name, string? @namespace, string egress)
    {
        var pod = Pod(name);
        await _policies.AdmitAsync(new LocalPod(Restricted(name, @namespace, egress), pod.Address, pod.Ipv6), CancellationToken.None);
        return pod;
    }

    public static Pod Restricted(string name, string? @namespace, string egress) =>
        (Labelled(name) with { Metadata = Labelled(name).Metadata with { Namespace = @namespace } }).Annotated(PodEgress.Annotation, egress);

    public static Pod Labelled(string name) => new()
    {
        Metadata = new ObjectMeta { Name = name, Namespace = "default", Uid = name, Labels = new Dictionary<string, string> { ["app"] = name } },
        Spec = new PodSpec { Containers = [new Container { Name = "main", Image = "main", Ports = [new ContainerPort { Name = "http", Port = 8080 }] }] },
    };

    public async Task SetAsync(params Resource[] resources)
    {
        HashSet<ServiceName> touched = [];
        _objects = resources.Aggregate(_objects, (known, each) => known.With(each, touched));
        await _policies.SetAsync(_objects.Policies.Values, null, CancellationToken.None);
        await _maps.SetAsync(_objects, touched, CancellationToken.None);
    }

    /// <summary>Another agent goes on with the services, and knows nothing but these objects in place of those of the same name.</summary>
    public Task RestartAsync(params Resource[] resources)
    {
        _maps = _start();
        return SetAsync(resources);
    }

    /// <summary>What the agent does every few seconds: puts back what other programs have taken away.</summary>
    public async Task MendAsync()
    {
        await _policies.MendAsync(CancellationToken.None);
        await _maps.MendAsync(_objects, CancellationToken.None);
        Assert.Empty(await _network.ConfigureAsync(_cluster, CancellationToken.None, force: false));
    }

    public async Task RemoveAsync(Resource resource)
    {
        _objects = _objects.Without(resource.Kind, resource.Namespace, resource.Name, new HashSet<ServiceName>());
        await _policies.SetAsync(_objects.Policies.Values, null, CancellationToken.None);
    }

    sealed class Gone(PodNamespaces pod) : IDisposable
    {
        public void Dispose() => pod.Remove();
    }

    sealed class Running : IDisposable
    {
        readonly CancellationTokenSource _ending = new();
        readonly Task _running;

        public Running(Func<CancellationToken, Task> run) => _running = run(_ending.Token);

        public void Dispose()
        {
            _ending.Cancel();
            Assert.Equal(0, Task.WaitAny([_running], TimeSpan.FromSeconds(10)));
            Assert.Null(_running.Exception); // it may only have been ended
            _ending.Dispose();
        }
    }
}
