using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Csi;

/// <summary>An agent with the test driver, and a claim "data" on the driver's volume "disk-7".</summary>
sealed class NodeWithDriver : IAsyncDisposable
{
    readonly TemporaryDirectory _directory;

    NodeWithDriver(TemporaryDirectory directory, RunningAgent agent, TestDriver driver) =>
        (_directory, Agent, Driver) = (directory, agent, driver);

    public RunningAgent Agent { get; }

    public TestDriver Driver { get; }

    public ControlPlane Control => Agent.Control;

    public string Kubelet => _directory["kubelet"];

    public string this[string name] => _directory[name];

    public static async Task<NodeWithDriver> StartAsync(string version = "1.0.0")
    {
        TemporaryDirectory directory = new();
        var agent = await RunningAgent.StartAsync(options => options with { KubeletDirectory = directory["kubelet"] });
        NodeWithDriver node = new(directory, agent, new TestDriver(directory["storage"]) { Version = version });
        await Eventually.HoldsAsync(() => agent.Control.Storage is not null, "a storage report", () => agent.Log);
        await node.Driver.StartAsync(node.Kubelet);
        return node;
    }

    /// <param name="json">With ' for ".</param>
    public static T Parse<T>(string json) => ModelJson.Decode<T>(Encoding.UTF8.GetBytes(json.Replace('\'', '"')));

    public void Put(string json) => Control.Put(Parse<Resource>(json));

    public void PutDriver(string spec) =>
        Put(
            "{'apiVersion':'storage.k8s.io/v1','kind':'CSIDriver','metadata':{'name':'test.csi.example'},'spec':{"
                + spec
                + "}}"
        );

    /// <param name="spec">More fields of the volume, each with a comma behind it.</param>
    /// <param name="status">More fields of the claim's status, likewise.</param>
    public PersistentVolume PutClaim(string spec = "", string size = "1Mi", string status = "", string? source = null)
    {
        source ??= """
            'csi':{'driver':'test.csi.example','volumeHandle':'disk-7','fsType':'ext4','volumeAttributes':{'tier':'ssd'},
              'nodeStageSecretRef':{'namespace':'storage','name':'login'}}
            """;
        Put(
            "{'apiVersion':'v1','kind':'Secret','metadata':{'namespace':'storage','name':'login'},'data':{'key':'czNjcmV0'}}"
        );
        var volume = Parse<PersistentVolume>(
            $$$"""
            {'apiVersion':'v1','kind':'PersistentVolume','metadata':{'name':'pvc-1'},'spec':{ {{{spec}}} {{{source}}},
              'capacity':{'storage':'{{{size}}}'},'accessModes':['ReadWriteOnce'],
              'claimRef':{'namespace':'default','name':'data','uid':'1'} } }
            """
        );
        Control.Put(volume);
        Put(
            $$$"""
            {'apiVersion':'v1','kind':'PersistentVolumeClaim','metadata':{'namespace':'default','name':'data','uid':'1'},
              'spec':{'volumeName':'pvc-1'},'status':{ {{{status}}} 'phase':'Bound','capacity':{'storage':'1Mi'} } }
            """
        );
        return volume;
    }

    public void PutAttachment(PersistentVolume volume, string node, string state, int revision = 1) =>
        Put(
            $$$"""
            {'apiVersion':'storage.k8s.io/v1','kind':'VolumeAttachment','metadata':{'resourceVersion':'{{{revision}}}',
              'name':'{{{VolumeAttachment.KeyOf(volume, TestDriver.Name, node).Name}}}',
              'annotations':{'volume.orchestrator/attachment':'{{{state}}}'} },
              'spec':{'attacher':'test.csi.example','nodeName':'{{{node}}}','source':{'persistentVolumeName':'pvc-1'} },
              'status':{'attached':true,'attachmentMetadata':{'lun':'3'} } }
            """
        );

    public Task RunAsync(Pod pod)
    {
        Control.Want(pod);
        return Control.UntilAsync(pod, status => status.ContainerStatuses is [{ Ready: true }], "a ready pod");
    }

    public Task WaitsForAsync(Pod pod, string words) =>
        Control.UntilAsync(
            pod,
            status =>
                status.ContainerStatuses is [{ State.Waiting.Message: { } why }]
                && why.Contains(words, StringComparison.Ordinal),
            $"the message \"{words}\""
        );

    public async Task<string> OutputAsync(Pod pod)
    {
        Control.Want(pod with { Spec = pod.Spec with { RestartPolicy = RestartPolicy.Never } });
        await Control.UntilAsync(pod, status => status.Phase is PodPhase.Succeeded or PodPhase.Failed, "its end");
        return (await Agent.LogsAsync(pod)).Text;
    }

    public Task DeleteAsync(Pod pod)
    {
        Control.Delete(pod, graceSeconds: 0);
        return Eventually.HoldsAsync(() => Control.IsGone(pod), "the pod's removal", () => Agent.Log);
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Agent.DisposeAsync();
        }
        finally
        {
            await Driver.DisposeAsync();
            _directory.Dispose();
        }
    }
}
