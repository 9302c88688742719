using Orchestrator.Model.Configuration;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Values;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Contents;

namespace Orchestrator.NodeAgent.Tests.Containers;

public sealed class ExpansionLimitTests : IDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("expansion-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void Variables_that_double_fail_their_container_at_the_kernels_limit()
    {
        Dictionary<string, string> known = new() { ["V0"] = "a" };
        VariableScope scope = new(known);

        var failure = Assert.Throws<ContainerConfigException>(() =>
        {
            for (var i = 0; i < 30; i++)
                known[$"V{i + 1}"] = scope.Expand($"$(V{i})$(V{i})");
        });

        Assert.StartsWith("\"$(V17)$(V17)\" expands to more than 128 KiB", failure.Message);
    }

    [Fact]
    public void Many_references_to_one_large_variable_count_together()
    {
        Container container = new()
        {
            Name = "a",
            Image = "a",
            Env = [new() { Name = "A", Value = new('a', 100_000) }],
        };

        Assert.Equal(50, ContainerProcess.ProbeCommand([.. Enumerable.Repeat("$(A)", 50)], container).Count);
        Assert.Throws<ContainerConfigException>(() =>
            ContainerProcess.ProbeCommand([.. Enumerable.Repeat("$(A)", 5000)], container)
        );
    }

    [Fact]
    public void Unclosed_references_cost_no_more_than_their_length()
    {
        var text = string.Concat(Enumerable.Repeat("$(", 50_000)) + ")";
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Equal(text, new VariableScope(new Dictionary<string, string>()).Expand(text));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 << 20);
    }

    [Fact]
    public void The_volumes_of_a_pod_count_together_and_a_refresh_counts_nothing_twice()
    {
        ContentStore store = new(new(_directory.FullName));
        store.Set([
            new ConfigMap
            {
                Metadata = new() { Name = "large", Namespace = "shop" },
                Data = new Dictionary<string, string> { ["a"] = new('a', 1 << 20) },
            },
        ]);
        PodContent content = new(
            new Pod
            {
                Metadata = new() { Name = "a", Namespace = "shop" },
            },
            [],
            "",
            store,
            new Dictionary<string, Quantity>()
        );

        Assert.All(Enumerable.Range(0, 128).Append(0), i => Assert.Single(FilesOf(i)));
        Assert.Throws<ContainerConfigException>(() => FilesOf(128));

        IReadOnlyList<ContentFile> FilesOf(int i) =>
            content.FilesOf(
                new()
                {
                    Name = $"v{i}",
                    ConfigMap = new() { Name = "large" },
                }
            );
    }
}
