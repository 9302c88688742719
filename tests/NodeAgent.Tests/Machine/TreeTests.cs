using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Tests.Machine;

/// <summary>What is mounted below a directory that is removed outlives it.</summary>
public sealed class TreeTests
{
    [Fact]
    public void A_directory_that_a_link_leads_to_is_removed_without_what_is_mounted_in_it()
    {
        using TemporaryDirectory directory = new();
        var (kept, place) = Prepare(directory);
        File.CreateSymbolicLink(directory["data"], directory["disk"]);
        Mounts.Bind(directory["claim"], place);

        Tree.Remove(directory["data/volumes"]);

        Assert.Equal("kept", File.ReadAllText(kept));
        Assert.False(Directory.Exists(directory["disk/volumes"]));
    }

    [Fact]
    public void Nothing_is_removed_through_a_mount_that_the_table_does_not_have()
    {
        using TemporaryDirectory directory = new();
        var (kept, place) = Prepare(directory);
        KernelThread.Run(() =>
        {
            // Mounted for this thread alone: the table is that of the process.
            SyscallException.Check(Libc.Unshare(Libc.CloneNewns), "unshare", "mounts");
            SyscallException.Check(Libc.Mount(null, "/", null, Libc.MsRec | Libc.MsPrivate, null), "mount", "/");
            Mounts.Bind(directory["claim"], place);
            Assert.Throws<IOException>(() => Tree.Remove(directory["disk/volumes"]));
        });

        Assert.Equal("kept", File.ReadAllText(kept));
    }

    [Fact]
    public void A_link_is_removed_and_not_what_it_leads_to()
    {
        using TemporaryDirectory directory = new();
        var (kept, place) = Prepare(directory);
        File.CreateSymbolicLink(Path.Combine(place, "link"), directory["claim"]);
        File.CreateSymbolicLink(Path.Combine(place, "nowhere"), "/no/such/file");

        Tree.Remove(directory["disk"]);

        Assert.Equal("kept", File.ReadAllText(kept));
        Assert.False(Directory.Exists(directory["disk"]));
    }

    [Fact]
    public async Task What_has_a_name_that_is_no_text_or_lies_deeper_than_any_path_leads_is_removed()
    {
        using TemporaryDirectory directory = new();
        var place = Directory.CreateDirectory(directory["volume"]).FullName;
        var made = await ExternalProgram.RunAsync(["perl", "-e", "chdir shift; open(F, '>', \"\\xff\"); mkdir \"\\xfe\"; for (1..3000) { mkdir 'deep'; chdir 'deep' or die; open(F, '>', 'file') or die }", place], TimeSpan.FromSeconds(30), CancellationToken.None);
        Assert.Equal((0, ""), (made.ExitCode, made.Output));

        Tree.Remove(place);

        Assert.False(Directory.Exists(place));
    }

    static (string Kept, string Place) Prepare(TemporaryDirectory directory)
    {
        var kept = Path.Combine(Directory.CreateDirectory(directory["claim"]).FullName, "file");
        File.WriteAllText(kept, "kept");
        return (kept, Directory.CreateDirectory(directory["disk/volumes/place"]).FullName);
    }
}
