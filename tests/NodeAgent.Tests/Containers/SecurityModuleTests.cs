using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Tests.Pods;

namespace Orchestrator.NodeAgent.Tests.Containers;

public sealed class SecurityModuleTests
{
    const string Rejected = "rejected";
    const string Default = """ "appArmorProfile":{"type":"RuntimeDefault"} """;
    const string Own = """ "appArmorProfile":{"type":"Localhost","localhostProfile":"own"} """;

    [Theory]
    [InlineData("", "", null, SecurityModules.DefaultProfile, null)]
    [InlineData("", Default, null, SecurityModules.DefaultProfile, Rejected)]
    [InlineData(Own, Default, "unconfined", "own", Rejected)]
    [InlineData("", Default, "unconfined", null, null)]
    [InlineData("", "", "localhost/old", "old", Rejected)]
    [InlineData(""" "privileged":true """, "", null, null, null)]
    public void The_apparmor_profile_is_the_containers_or_the_annotations_or_the_pods(
        string ofContainer,
        string ofPod,
        string? annotation,
        string? withAppArmor,
        string? without
    )
    {
        var pod = SpecPods.Of("", $"\"securityContext\":{{{ofContainer}}}", $"\"securityContext\":{{{ofPod}}}");
        if (annotation is not null)
            pod = pod with
            {
                Metadata = pod.Metadata with
                {
                    Annotations = new Dictionary<string, string>
                    {
                        [AppArmorProfile.AnnotationPrefix + "main"] = annotation,
                    },
                },
            };

        Assert.Equal(withAppArmor, Profile(isEnabled: true));
        if (without == Rejected)
            Assert.Throws<ContainerConfigException>(() => Profile(isEnabled: false));
        else
            Assert.Equal(without, Profile(isEnabled: false));

        string? Profile(bool isEnabled) => SecurityModules.AppArmorProfileOf(pod, pod.Spec.Containers[0], isEnabled);
    }

    [Theory]
    [InlineData("""{"level":"s0:c1,c2"}""", true, "system_u:system_r:container_t:s0:c1,c2")]
    [InlineData("""{"type":"spc_t"}""", false, null)]
    [InlineData("{}", true, null)]
    public void Selinux_options_complete_a_label_where_the_node_has_selinux(
        string options,
        bool isEnabled,
        string? label
    )
    {
        var pod = SpecPods.Of("", spec: $"\"securityContext\":{{\"seLinuxOptions\":{options}}}");
        Assert.Equal(label, SecurityModules.SeLinuxLabelOf(pod, pod.Spec.Containers[0], isEnabled));
    }
}
