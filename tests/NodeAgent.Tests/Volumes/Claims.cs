using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;
using Orchestrator.NodeAgent.Tests.Machine;

namespace Orchestrator.NodeAgent.Tests.Volumes;

/// <summary>A claim "data" of 1Mi that is bound on n1, its volume, and pods that mount it at /data.</summary>
static class Claims
{
    static readonly DateTimeOffset Bound = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <param name="local">The path of a local volume; null for the provisioned one, pvc-1.</param>
    public static Resource[] Objects(VolumeUsage? usage, string? local = null)
    {
        var name = local is null ? "pvc-1" : "disk";
        PersistentVolumeClaim claim = new()
        {
            Metadata = new ObjectMeta
            {
                Name = "data",
                Namespace = "default",
                Uid = "1",
                CreationTimestamp = Bound,
            },
            Spec = new PersistentVolumeClaimSpec
            {
                Resources = new VolumeResources
                {
                    Requests = new Dictionary<string, Quantity> { [ResourceNames.Storage] = Quantity.Parse("1Mi") },
                },
            },
        };
        PersistentVolume volume = new()
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                Uid = "v",
                CreationTimestamp = Bound,
            },
            Spec = new PersistentVolumeSpec
            {
                ClaimRef = new ClaimReference
                {
                    Namespace = "default",
                    Name = "data",
                    Uid = "1",
                },
                Local = local is null ? null : new LocalVolume { Path = local },
            },
            Status = new PersistentVolumeStatus { Usage = usage },
        };
        return [volume, claim.On(name, "n1")];
    }

    public static Pod Mounting(string script) =>
        RunningAgent.Shell(
            script,
            container => container with { VolumeMounts = [new VolumeMount { Name = "data", MountPath = "/data" }] },
            spec =>
                spec with
                {
                    Volumes =
                    [
                        new Volume
                        {
                            Name = "data",
                            PersistentVolumeClaim = new ClaimVolume { ClaimName = "data" },
                        },
                    ],
                }
        );

    public static void Tell(RunningAgent agent, VolumeUsage? usage)
    {
        foreach (var each in Objects(usage))
            agent.Control.Put(each);
    }
}
