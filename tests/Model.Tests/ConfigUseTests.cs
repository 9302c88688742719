using Orchestrator.Model.Pods;

namespace Orchestrator.Model.Tests;

public sealed class ConfigUseTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Allocations_grow_linearly_with_mounts_and_projected_sources(bool subPaths)
    {
        Allocated(1, subPaths); // warm-up

        Assert.InRange(Allocated(900, subPaths), 1, 20 * Allocated(90, subPaths));
    }

    static long Allocated(int count, bool subPaths)
    {
        var names = Enumerable.Range(0, count).Select(i => $"a{i}").ToList();
        var mounts = names.ConvertAll(name => new VolumeMount
        {
            Name = "v",
            MountPath = $"/{name}",
            SubPath = subPaths ? name : null,
        });
        var sources = names.ConvertAll(name => new VolumeProjection { ConfigMap = new() { Name = name } });
        PodSpec spec = new()
        {
            Containers =
            [
                new()
                {
                    Name = "app",
                    Image = "app",
                    VolumeMounts = mounts,
                },
            ],
            Volumes =
            [
                new()
                {
                    Name = "v",
                    Projected = new() { Sources = sources },
                },
            ],
        };

        var before = GC.GetAllocatedBytesForCurrentThread();
        var references = spec.References("default");
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.Equal(count, references.Count);
        return allocated;
    }
}
