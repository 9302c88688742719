using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Runtime.Cgroups;
using Orchestrator.Runtime.Plan;
using Orchestrator.Runtime.Spec;

namespace Orchestrator.Runtime.Tests;

/// <summary>Options that are more than a flag of a new mount.</summary>
[Collection(Containers.Name)]
public sealed class MountOptionTests
{
    const string Label = "system_u:object_r:container_file_t:s0:c1,c2";

    [Fact]
    public void A_mount_that_is_there_gets_other_options()
    {
        using var sandbox = new Sandbox("grep", "-o", " /work/[a-z]* r[ow]", "/proc/self/mountinfo");
        foreach (var mount in (string[])
            [
                """{"destination":"/work/made","type":"tmpfs","source":"tmpfs"}""",
                """{"destination":"/work/made","type":"tmpfs","source":"tmpfs","options":["remount","ro","lazytime","silent","noiversion"]}""",
                """{"destination":"/work/bound","type":"bind","source":"/tmp"}""",
                """{"destination":"/work/bound","type":"bind","source":"/tmp","options":["bind","remount","ro"]}""",
            ])
            sandbox.Mounts.Add(JsonNode.Parse(mount));
        Assert.Equal(" /work/made ro\n /work/bound ro\n", sandbox.RunContainer().Succeeds().Output);
    }

    [Fact]
    public void A_bind_that_changes_keeps_what_nobody_speaks_of()
    {
        using var sandbox = new Sandbox("grep", "-o", " /work/[a-z]* r[ow][a-z,]*", "/proc/self/mountinfo");
        sandbox.Bind("/tmp", "/work/directory", "nosuid", "nodev").Bind("/tmp", "/work/directory", "remount", "ro");
        sandbox.Bind("/etc/passwd", "/work/file", "ro", "nosuid", "noexec").Bind("/etc/passwd", "/work/file", "remount", "rw", "exec");
        var lines = sandbox.RunContainer().Succeeds().Output.Split('\n');
        Assert.StartsWith(" /work/directory ro,nosuid,nodev,", lines[0], StringComparison.Ordinal);
        Assert.StartsWith(" /work/file rw,nosuid,", lines[1], StringComparison.Ordinal);
        Assert.DoesNotContain("noexec", lines[1], StringComparison.Ordinal);
    }

    [Fact]
    public void A_bind_ignores_the_options_of_a_file_system_with_a_warning()
    {
        using var sandbox = new Sandbox("grep", "-o", " /work/bound r[ow],nosuid", "/proc/self/mountinfo");
        sandbox.Bind("/tmp", "/work/bound", "nosuid", "strictatime", "mode=755", "size=1k", "ro");
        Assert.Equal(" /work/bound ro,nosuid\n", sandbox.RunContainer().Succeeds().Output);
        List<string> warnings = [];
        ConfigReader.Read(Encoding.UTF8.GetBytes(sandbox.Config.ToJsonString()), warnings);
        Assert.EndsWith("a bind ignores mode=755,size=1k", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_shared_bind_is_listed_in_its_place_where_the_kernel_allows()
    {
        using var sandbox = new Sandbox("grep", "-o", " /work/[a-z]* ", "/proc/self/mountinfo");
        sandbox.Bind("/tmp", "/work/first").Bind("/tmp", "/work/second", "shared");
        var kernel = Environment.OSVersion.Version;
        Assert.Equal(
            kernel >= new Version(6, 8) && kernel < new Version(6, 15)
                ? " /work/second \n /work/first \n"
                : " /work/first \n /work/second \n",
            sandbox.RunContainer().Succeeds().Output);
    }

    [Fact]
    public void What_is_no_mount_can_not_change()
    {
        using var sandbox = new Sandbox("true");
        sandbox.Bind("/tmp", "/etc", "remount", "ro").RunContainer().Fails("mount /etc");
    }

    [Fact]
    public void The_hosts_proc_may_be_shown_beside_its_root()
    {
        using var sandbox = new Sandbox("test", "-e", $"/host/proc/{Environment.ProcessId}/stat");
        Directory.CreateDirectory(sandbox.Rootfs + "/host");
        sandbox.Bind("/", "/host", "rbind", "ro").Bind("/proc", "/host/proc", "ro");
        sandbox.RunContainer().Succeeds();
    }

    [Fact]
    public void New_file_systems_are_labelled_where_they_can_be()
    {
        using var sandbox = new Sandbox("true");
        sandbox.Linux["mountLabel"] = Label;
        var plan = LaunchPlanner.Plan(new LaunchRequest
        {
            Config = ConfigReader.Read(Encoding.UTF8.GetBytes(sandbox.Config.ToJsonString()), []), Bundle = sandbox.Directory, Id = "c",
            Host = new HostFacts(0, 0, new HashSet<string>(), false), Cgroups = ContainerCgroups.At(CgroupLayout.Read(), "c").Membership(),
        });
        var labelled = from op in plan.Ops
                       where op.Call == Call.mount && op.Args[4] is Arg.Text { Value: var data } && data.EndsWith($"context=\"{Label}\"", StringComparison.Ordinal)
                       select ((Arg.Text)op.Args[2]).Value;
        Assert.Equal(["devpts", "tmpfs"], labelled.Distinct().Order());
    }

    [Fact]
    public void A_label_is_passed_over_where_there_is_no_selinux()
    {
        if (Directory.Exists("/sys/fs/selinux")) return;
        using var sandbox = new Sandbox("true");
        sandbox.Linux["mountLabel"] = Label;
        sandbox.RunContainer().Succeeds();
    }
}
