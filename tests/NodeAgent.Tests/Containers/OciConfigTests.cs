using Orchestrator.Model.Pods;
using Orchestrator.Model.Values;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Tests.Containers;

public sealed class OciConfigTests
{
    [Fact]
    public void The_default_capabilities_are_those_of_containerd_without_NET_RAW() => Assert.Equal(
        "AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT", string.Join(' ', CapabilitySet.Of(null)));

    [Fact]
    public void Drops_come_before_adds() => Assert.Equal(["NET_BIND_SERVICE"],
        CapabilitySet.Of(new SecurityContext { Capabilities = new Capabilities { Drop = ["ALL"], Add = ["CAP_NET_BIND_SERVICE"] } }));

    [Fact]
    public void One_that_is_dropped_is_gone_also_when_all_are_added() => Assert.Equal(
        CapabilitySet.Of(new SecurityContext { Privileged = true, Capabilities = new Capabilities { Drop = ["ALL"] } }).Except(["SYS_ADMIN"]),
        CapabilitySet.Of(new SecurityContext { Capabilities = new Capabilities { Add = ["ALL"], Drop = ["SYS_ADMIN"] } }));

    [Fact]
    public void A_probes_command_has_the_manifests_variables_and_leaves_the_rest_to_a_shell() => Assert.Equal(
        ["ping", "6379", "$(date)"], ContainerProcess.ProbeCommand(["ping", "$(PORT)", "$(date)"], new Container { Name = "main", Image = "x", Env = [new EnvVar { Name = "PORT", Value = "6379" }] }));

    [Fact]
    public void A_capability_that_is_none_is_refused() => Assert.Throws<ArgumentException>(() =>
        CapabilitySet.Of(new SecurityContext { Capabilities = new Capabilities { Add = ["NET_BIND"] } }));

    [Theory]
    [InlineData(null, "clone clone3 mount reboot setns settimeofday kexec_load")]
    [InlineData("SYS_TIME", "clone clone3 mount reboot setns kexec_load")]
    [InlineData("SYS_ADMIN", "reboot settimeofday kexec_load")]
    public void The_filter_lets_through_what_an_added_capability_is_for(string? capability, string denied)
    {
        var filter = SyscallFilter.Json(CapabilitySet.Of(new SecurityContext { Capabilities = new Capabilities { Add = capability is null ? [] : [capability] } }));

        var names = filter["syscalls"]!.AsArray().SelectMany(rule => rule!["names"]!.AsArray()).Select(name => name!.GetValue<string>()).ToHashSet();
        Assert.Equal(denied.Split(' '), "clone clone3 mount reboot setns settimeofday kexec_load".Split(' ').Where(names.Contains));
    }

    [Theory]
    [InlineData(0L, false)]
    [InlineData(1000L, true)]
    public void Nothing_is_ever_inheritable_or_ambient(long uid, bool empty)
    {
        var json = CapabilitySet.Json(new SecurityContext { Privileged = true }, (uint)uid);

        Assert.Empty(json["inheritable"]!.AsArray());
        Assert.Empty(json["ambient"]!.AsArray());
        Assert.Equal(empty, json["effective"]!.AsArray().Count == 0);
    }

    [Theory]
    [InlineData(null, null, 2, null, null)]
    [InlineData("500m", null, 512, null, null)]
    [InlineData("2", "500m", 2048, 50000L, null)]
    [InlineData(null, "1m", 2, 1000L, 64L << 20)]
    public void Limits_become_what_kubernetes_makes_of_them(string? request, string? limit, long shares, long? quota, long? memory)
    {
        Dictionary<string, Quantity> requests = request is null ? [] : new() { ["cpu"] = Quantity.Parse(request) };
        Dictionary<string, Quantity> limits = limit is null ? [] : new() { ["cpu"] = Quantity.Parse(limit) };
        if (memory is not null)
            limits["memory"] = Quantity.FromBytes(memory.Value);

        var json = ResourceLimits.Json(new ResourceRequirements { Requests = requests, Limits = limits }, privileged: false, endsWhole: memory is not null);

        Assert.Equal(shares, json["cpu"]!["shares"]!.GetValue<long>());
        Assert.Equal(quota, json["cpu"]!["quota"]?.GetValue<long>());
        Assert.Equal(memory, json["memory"]?["limit"]?.GetValue<long>());
        Assert.Equal(memory is null ? null : "1", json["unified"]?["memory.oom.group"]?.GetValue<string>());
        Assert.Equal(4096, json["pids"]!["limit"]!.GetValue<long>());
    }

    [Fact]
    public void Only_who_is_privileged_leaves_core_dumps()
    {
        Assert.Equal("""[{"type":"RLIMIT_CORE","soft":1,"hard":1}]""", ResourceLimits.OfProcess(privileged: false).ToJsonString());
        Assert.Empty(ResourceLimits.OfProcess(privileged: true));
    }

    [Fact]
    public void What_tells_of_each_processors_heat_is_masked_where_it_is()
    {
        var processors = Directory.CreateTempSubdirectory("processors-").FullName;
        foreach (var directory in (string[])["cpu0/thermal_throttle", "cpu1/topology", "cpu10/thermal_throttle", "cpufreq"])
            Directory.CreateDirectory(Path.Combine(processors, directory));
        Assert.Equal([processors + "/cpu0/thermal_throttle", processors + "/cpu10/thermal_throttle"], KernelFiles.Throttles(processors));
        Directory.Delete(processors, recursive: true);
    }

    [Theory]
    [InlineData("$(A) and $(B)", "1 and $(B)")]
    [InlineData("$$(A)", "$(A)")]
    [InlineData("$(A", "$(A")]
    [InlineData("100$", "100$")]
    public void Variables_are_expanded_where_they_are_known(string text, string expanded) =>
        Assert.Equal(expanded, new VariableScope(new Dictionary<string, string> { ["A"] = "1" }).Expand(text));

    [Fact]
    public void Variables_are_expanded_in_what_the_manifest_says_and_not_in_what_the_image_says()
    {
        Container container = new() { Name = "main", Image = "web:1" };
        Assert.Equal(["/start", "$$ $(A)", "$(A)"], ArgumentsOf(container));
        Assert.Equal(["/start", "$$ $(A)", "1 $"], ArgumentsOf(container with { Args = ["$(A) $$"] }));
        Assert.Equal(["/own", "1"], ArgumentsOf(container with { Command = ["/own", "$(A)"] }));
    }

    static IReadOnlyList<string> ArgumentsOf(Container container)
    {
        var digest = Digest.Of([]);
        ImageContent image = new() { Manifest = digest, Config = digest, Layers = [], Process = new ProcessDefaults { Entrypoint = ["/start", "$$ $(A)"], Cmd = ["$(A)"] } };
        ContainerPlace place = new()
        {
            Content = null!, // arguments have nothing to do with it
            Container = container, Image = new LocalImage(ImageName.Parse("web:1"), image, []), Rootfs = "", CgroupsPath = "", Mounts = [], SharedMemory = "",
        };
        return ContainerProcess.Arguments(place, new(new Dictionary<string, string> { ["A"] = "1" }));
    }

    [Theory]
    [InlineData("SIGQUIT", 3)]
    [InlineData("quit", 3)]
    [InlineData("37", 37)]
    [InlineData("SIGRTMIN+3", 37)]
    [InlineData("SIGRTMAX", 64)]
    [InlineData("65", null)]
    [InlineData("NONE", null)]
    [InlineData(null, null)]
    public void Signals_are_read_by_name_and_number(string? text, int? number) => Assert.Equal(number, Signals.Parse(text));
}
