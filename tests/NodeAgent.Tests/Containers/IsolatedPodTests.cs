using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;
using Orchestrator.NodeAgent.Pods;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Tests.Pods;

namespace Orchestrator.NodeAgent.Tests.Containers;

public sealed class IsolatedPodTests
{
    const string Csi = "'csi':{'driver':'d','volumeHandle':'h'}";

    [Theory]
    [InlineData("", "'volumes':[{'name':'v','emptyDir':{}}]", false, false)]
    [InlineData("'lifecycle':{'postStart':{'httpGet':{'host':'hooks.example','port':80}}}", "", true, true)]
    [InlineData("", "'hostNetwork':true", true, true)]
    [InlineData("'securityContext':{'privileged':true}", "", true, true)]
    [InlineData("'securityContext':{'capabilities':{'add':['NET_RAW']}}", "", true, true)]
    [InlineData("", "'volumes':[{'name':'v','nfs':{'server':'files','path':'/'}}]", true, true)]
    [InlineData("", "'volumes':[{'name':'v','iscsi':{'targetPortal':'san','iqn':'q','lun':0}}]", true, true)]
    [InlineData("", "'volumes':[{'name':'v','csi':{'driver':'d'}}]", true, true)]
    [InlineData("", "'volumes':[{'name':'v','hostPath':{'path':'/srv'}}]", true, false)]
    [InlineData("", "'volumes':[{'name':'v','hostPath':{'path':'/share'}}]", true, true)]
    public void A_copy_starts_with_nothing_that_leads_outside(
        string container,
        string spec,
        bool inNamespace,
        bool inDrill
    ) => Assert.Equal((inNamespace, inDrill, false), Held(container, spec));

    [Theory]
    [InlineData("pvc-own", "'capacity':{}", false, false)]
    [InlineData("pvc-own", Csi, false, true)]
    [InlineData("pvc-other", Csi, true, true)]
    [InlineData("static", "'nfs':{'server':'files','path':'/'}", true, true)]
    [InlineData("static", "'hostPath':{'path':'/srv'}", true, false)]
    public void A_claim_must_have_a_volume_of_its_own(string volume, string source, bool inNamespace, bool inDrill) =>
        Assert.Equal(
            (inNamespace, inDrill, false),
            Held(
                "",
                "'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'data'}}]",
                $"'kind':'PersistentVolumeClaim','metadata':{{'name':'data','uid':'own'}},'spec':{{'volumeName':'{volume}'}}",
                $"'kind':'PersistentVolume','metadata':{{'name':'{volume}'}},'spec':{{{source}}}"
            )
        );

    [Fact]
    public void A_path_that_does_not_exist_yet_is_on_its_parents_filesystem() =>
        Assert.False(NetworkFilesystems.Reach("/proc/no/such/path"));

    static (bool, bool, bool) Held(string container, string spec, params string[] contents)
    {
        var pod = SpecPods.Of("", container.Replace('\'', '"'), spec.Replace('\'', '"'));
        List<Resource> known =
        [
            .. contents.Select(each =>
                ModelJson.DecodeResource(Encoding.UTF8.GetBytes($"{{'apiVersion':'v1',{each}}}".Replace('\'', '"')))
            ),
        ];
        Assert.Equal(IsHeld(PodEgress.Cluster), IsHeld(PodEgress.CopiedNamespace));
        return (IsHeld(PodEgress.Namespace), IsHeld(PodEgress.Cluster), IsHeld(PodEgress.NoMetadata));

        bool IsHeld(string egress) =>
            IsolatedPods.WhyHeld(
                pod.Annotated(PodEgress.Annotation, egress),
                key => known.Find(each => (each.Kind, each.Name) == (key.Kind, key.Name)),
                path => path == "/share"
            )
                is not null;
    }
}
