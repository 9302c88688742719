using System.Text.Json.Nodes;
using Orchestrator.Contracts.Backups;
using Orchestrator.NodeAgent.Cri;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Tests;

/// <summary>Kernels and programs that differ from the test machine's.</summary>
public sealed class HostSoftwareTests
{
    [Theory]
    [InlineData("restic 0.9.6 compiled with go1.12.12 on linux/amd64", false)]
    [InlineData("restic 0.12.1 compiled with go1.18.1 on linux/amd64", false)]
    [InlineData("restic 0.14.0 compiled with go1.19.8 on linux/amd64", true)]
    [InlineData("restic 0.18.0-dev (compiled manually)", true)]
    [InlineData("", false)]
    public void Restic_passes_the_check_from_0_14_on(string output, bool passes) =>
        Assert.Equal(passes, ResticVersion.Problem(output) is null);

    [Theory]
    [InlineData("Fatal: config cannot be loaded: unsupported repository version", true)]
    [InlineData("Fatal: wrong password or no key found", false)]
    public void Only_an_old_restics_error_names_the_version(string error, bool names) =>
        Assert.Equal(names, ResticVersion.Explain(error).Contains("0.14", StringComparison.Ordinal));

    [Theory]
    [InlineData("         0          0 4294967295\n", true)]
    [InlineData("         0     100000      65536\n", false)]
    [InlineData("0 1000 1\n1 100000 65536\n", false)]
    public void An_agent_runs_only_outside_a_user_namespace(string uidMap, bool runs) =>
        Assert.Equal(runs, UserNamespaceSupport.AgentProblem(uidMap) is null);

    [Fact]
    public void An_old_kernel_is_named_unless_it_has_a_backport_of_idmapped_mounts()
    {
        UserNamespaceSupport.RequireForPod(new(5, 14), () => { });
        var failure = Assert.Throws<IOException>(() =>
            UserNamespaceSupport.RequireForPod(new(5, 15), () =>
                throw new SyscallException("mount_setattr", Errno.Einval, "shm")
            )
        );
        Assert.Matches("needs Linux 6.3 .* has 5.15", failure.Message);
    }

    [Fact]
    public void The_sandbox_image_comes_from_the_status_the_defaults_or_the_error()
    {
        Assert.Equal(
            ["own:1"],
            new ContainerdConfig(new JsonObject { ["sandboxImage"] = "own:1" }, null).SandboxImages
        );
        Assert.Contains("registry.k8s.io/pause:3.10", new ContainerdConfig(new JsonObject(), null).SandboxImages);
        Assert.Equal(
            "own:2",
            ContainerdConfig.MissingSandboxImage("sandbox \"1f\": failed to get sandbox image \"own:2\": no host")
        );
        Assert.Null(ContainerdConfig.MissingSandboxImage("sandbox \"1f\": no space left"));
    }
}
