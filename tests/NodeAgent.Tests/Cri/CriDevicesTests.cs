using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Cri;
using Orchestrator.NodeAgent.Cri.Protocol;
using Orchestrator.NodeAgent.Devices;
using Orchestrator.NodeAgent.Devices.Cdi;

namespace Orchestrator.NodeAgent.Tests.Cri;

public sealed class CriDevicesTests
{
    [Fact]
    public void Nodes_mounts_and_variables_reach_the_container()
    {
        var config = Apply(
            new()
            {
                Env = ["CARD=a=b"],
                DeviceNodes = [new("/dev/card", "/dev/null", "r")],
                Mounts = [new("/opt/lib", "/lib/card", ["rbind", "ro"])],
                AdditionalGids = [0, 44],
            }
        );
        Assert.Equal(new KeyValue { Key = "CARD", Value = "a=b" }, config.Envs.Single());
        Assert.Equal(
            new CriDevice
            {
                ContainerPath = "/dev/card",
                HostPath = "/dev/null",
                Permissions = "r",
            },
            config.Devices.Single()
        );
        Assert.Equal(
            new CriMount
            {
                ContainerPath = "/lib/card",
                HostPath = "/opt/lib",
                Readonly = true,
            },
            config.Mounts.Single()
        );
        Assert.Equal(44, config.Linux.SecurityContext.SupplementalGroups.Single());
    }

    [Fact]
    public void What_cri_cannot_express_is_an_error()
    {
        ContainerEdits[] edits =
        [
            new() { Hooks = [new("createContainer", "/bin/true")] },
            new() { Mounts = [new("/a", "/a", ["noexec"])] },
            new() { DeviceNodes = [new("/dev/null", Uid: 7)] },
        ];
        Assert.All(edits, each => Assert.Throws<ContainerConfigException>(() => Apply(each)));
    }

    static CriContainerConfig Apply(ContainerEdits edits)
    {
        DeviceSettings settings = new();
        settings.Edits.Add(edits);
        CriContainerConfig config = new() { Linux = new() { SecurityContext = new() } };
        CriDevices.Apply(config, settings);
        return config;
    }
}
