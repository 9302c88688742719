using Microsoft.Extensions.Time.Testing;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Devices;
using Orchestrator.NodeAgent.Tests.Machine;

namespace Orchestrator.NodeAgent.Tests.Devices;

public sealed class DeviceInventoryTests : IDisposable
{
    const string Gpu = ResourceNames.Gpu;

    readonly TemporaryDirectory _files = new();
    readonly FakeTimeProvider _time = new();
    readonly Dictionary<string, Pod> _pods = [];

    public void Dispose() => _files.Dispose();

    [Fact]
    public void No_sequence_overbooks_renumbers_or_takes_away_a_device_or_grants_an_unhealthy_one()
    {
        Random random = new(1);
        var inventory = Open("a", "b", "c");
        Dictionary<string, int[]> numbers = [];
        var granted = 0;
        for (var step = 0; step < 600; step++)
        {
            switch (random.Next(8))
            {
                case 0:
                    inventory = Open();
                    break;
                case 1 or 2:
                    inventory.Update(
                        Gpu,
                        "abcde".Where(_ => random.Next(4) > 0).ToDictionary(id => $"{id}", _ => random.Next(5) > 0)
                    );
                    break;
                case 3 or 4 when numbers.Count > 0:
                    var uid = numbers.Keys.ElementAt(random.Next(numbers.Count));
                    Assert.True(numbers.Remove(uid) && _pods.Remove(uid));
                    break;
                default:
                    var (resource, count) =
                        random.Next(2) == 0
                            ? (Gpu, random.Next(1, 3))
                            : (ResourceNames.GpuMilli, random.Next(1, 11) * 100);
                    if (
                        TryGrant(inventory, DevicePods.Requesting(resource, count, $"{random.Next(7)}"))
                        is not { } grant
                    )
                        break;
                    Assert.All(grant.Ids, id => Assert.True(Pool().IsHealthy(id)));
                    Assert.Equal(resource == Gpu ? count * 1000 : count, grant.Ids.Sum(grant.UseOf));
                    numbers[grant.PodUid] = NumbersOf(grant);
                    granted++;
                    break;
            }

            var held = inventory.Held(Gpu);
            Assert.Equal(numbers, held.ToDictionary(grant => grant.PodUid, NumbersOf));
            Assert.All(Pool().Ids, id => Assert.InRange(held.Sum(grant => grant.UseOf(id)), 0, 1000));
        }

        Assert.InRange(granted, 50, 600);

        DevicePool Pool() => inventory.Find(Gpu)!;
        int[] NumbersOf(DeviceGrant grant) => [.. Pool().Numbers(grant.Ids.Contains)];
    }

    [Theory]
    [InlineData("0", null)]
    [InlineData("", "b")]
    public void A_pod_waits_for_its_scheduled_device_unless_the_holder_bypassed_the_scheduler(
        string holder,
        string? gets
    )
    {
        var inventory = Open("a", "b");
        Assert.Equal(["a"], TryGrant(inventory, DevicePods.Requesting(Gpu, 1, holder))?.Ids);
        Assert.Equal(gets, TryGrant(inventory, DevicePods.Requesting(Gpu, 1, "0"))?.Ids.Single());
    }

    [Fact]
    public void Init_containers_borrow_devices_and_sidecars_keep_theirs()
    {
        var pod = DevicePods.Requesting(Gpu, 1);
        var one = pod.Spec.Containers[0];
        var spec = pod.Spec with
        {
            InitContainers =
            [
                one with
                {
                    Name = "sidecar",
                    RestartPolicy = RestartPolicy.Always,
                },
                one with
                {
                    Name = "init",
                },
            ],
            Containers = [one, one with { Name = "second" }],
        };

        var grant = TryGrant(Open("a", "b", "c"), pod with { Spec = spec })!;

        Assert.Equal(["a", "b", "b", "c"], spec.AllContainers().Select(each => grant.IdsOf(spec, each).Single()));
    }

    [Fact]
    public void A_version_1_checkpoint_opens_and_its_devices_are_withdrawn_if_the_plugin_stays_away()
    {
        File.WriteAllText(
            _files["devices.json"],
            """
            {"version":1,"devices":{"nvidia.com/gpu":["b","a"]},
             "grants":[{"podUid":"u","resource":"nvidia.com/gpu","ids":["a"],"share":300}]}
            """
        );
        _pods["u"] = DevicePods.Requesting(ResourceNames.GpuMilli, 300);
        var inventory = Open();
        Assert.Equal([0, 1], inventory.Report().Single().Unhealthy);

        _time.Advance(DeviceInventory.PluginGrace);

        Assert.Empty(inventory.Report().Single().Unhealthy);
        Assert.Equal([0, 1], inventory.Report().Single().Missing);
        Assert.Equal(300, inventory.Held(Gpu).Single().UseOf("a"));
    }

    DeviceInventory Open(params string[] healthy)
    {
        DeviceInventory inventory = new(_files["devices.json"], uid => _pods.GetValueOrDefault(uid), _time);
        if (healthy.Length > 0)
            inventory.Update(Gpu, healthy.ToDictionary(id => id, _ => true));
        return inventory;
    }

    DeviceGrant? TryGrant(DeviceInventory inventory, Pod pod)
    {
        _pods[pod.Metadata.Uid!] = pod;
        try
        {
            return inventory.Grant(pod, Gpu, []);
        }
        catch (ContainerConfigException)
        {
            return null;
        }
    }
}
