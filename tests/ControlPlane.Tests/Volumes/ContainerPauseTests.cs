using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Volumes.Backups;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Volumes;

/// <summary>The runtime is a script that keeps a file for each paused container.</summary>
public sealed class ContainerPauseTests : IDisposable
{
    readonly TempDirectory _directory = new();
    readonly OciRuntime _runtime;

    public ContainerPauseTests()
    {
        // Written by another process: a file that this one has open for writing while it forks can't be executed.
        const string Script = """
            #!/bin/sh
            case $3:$4 in pause:gone) echo no such container >&2; exit 1 ;; pause:*) touch "$2/$4" ;; resume:*) rm "$2/$4" ;; esac
            """;
        File.WriteAllText(_directory["script"], Script);
        using var install = System.Diagnostics.Process.Start("install", [_directory["script"], _directory["runtime"]]);
        install.WaitForExit();
        _runtime = new OciRuntime(_directory["runtime"], _directory["paused"]);
    }

    int Paused => Directory.GetFiles(_runtime.Root).Length;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Containers_are_paused_during_the_work_and_resumed_however_it_ends()
    {
        Assert.Equal(
            2,
            await ContainerPause.DuringAsync(_runtime, ["a", "b"], 600, _ => Task.FromResult(Paused), default)
        );
        Assert.Equal(0, Paused);

        await Assert.ThrowsAsync<FormatException>(() =>
            ContainerPause.DuringAsync<int>(_runtime, ["a"], 600, _ => throw new FormatException(), default)
        );
        Assert.Equal(0, Paused);

        var failure = await Assert.ThrowsAsync<IOException>(() =>
            ContainerPause.DuringAsync(_runtime, ["a", "gone"], 600, _ => Task.FromResult(0), default)
        );
        Assert.Equal(("pausing a container failed: no such container", 0), (failure.Message, Paused));
    }

    [Fact]
    public async Task A_container_is_resumed_in_time_although_the_agent_hangs()
    {
        var failure = await Assert.ThrowsAsync<IOException>(() =>
            ContainerPause.DuringAsync(
                _runtime,
                ["a"],
                1,
                async _ =>
                {
                    await Eventually.HoldsAsync(() => Paused == 0, "the container to be resumed");
                    return 0;
                },
                default
            )
        );

        Assert.Contains("raise maxPauseSeconds", failure.Message, StringComparison.Ordinal);
    }
}
