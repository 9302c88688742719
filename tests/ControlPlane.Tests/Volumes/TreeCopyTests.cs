using System.IO.MemoryMappedFiles;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Volumes.Backups;
using Orchestrator.NodeAgent.Volumes.Moves;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.ControlPlane.Tests.Volumes;

/// <summary>GNU tar judges the copies: equal trees give equal archives.</summary>
public sealed class TreeCopyTests : IDisposable
{
    readonly TempDirectory _directory = new();
    readonly TreeSender _sender;
    readonly TreeReceiver _receiver;

    public TreeCopyTests()
    {
        Directory.CreateDirectory(Source);
        // An hour ahead, so that every file counts as settled and only its status can show a change.
        _sender = new TreeSender(Source, 0, new FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(1)));
        _receiver = new TreeReceiver(Copy, () => { });
    }

    string Source => _directory["source"];

    string Copy => _directory["copy"];

    public void Dispose()
    {
        _receiver.Dispose();
        NodeAgent.Syscalls.Tree.Delete(Source); // .NET can't name a file that is not UTF-8
        NodeAgent.Syscalls.Tree.Delete(Copy);
        _directory.Dispose();
    }

    [Fact]
    public async Task Owners_modes_links_xattrs_holes_and_odd_names_are_kept()
    {
        await InSourceAsync(
            """
            mkdir -p a/b empty; echo one >a/b/file; ln a/b/file hard; ln -s /etc/passwd absolute; ln -s ../missing a/dangling
            mkfifo a/fifo; mknod a/null c 1 3; echo x >"$(printf 'not\377utf8')"; echo y >'line
            break'; : >zero
            truncate -s 1G sparse; echo middle | dd of=sparse bs=4096 seek=1000 conv=notrunc status=none
            echo program >suid; chown 70000:999 suid a/b; chmod 6755 suid; chown -h 5:6 absolute; chmod 1777 empty; chmod 2750 .
            setfattr -n user.note -v text hard; setfattr -n user.empty a; setfattr -h -n trusted.link -v 1 absolute
            setfattr -n security.capability -v 0x0100000200200000000000000000000000000000 suid
            setfattr -n system.posix_acl_default -v 0x0200000001000700ffffffff04000500ffffffff20000000ffffffff a
            touch -h -d '2001-02-03 04:05:06.789' absolute a/b/file a
            """
        );

        Pass();

        await AssertEqualAsync();
        Assert.InRange(TreeDigest.Of(Copy, default).Bytes, 1, 1 << 20);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Later_passes_follow_any_change(bool isTracked)
    {
        Random random = new(Cases.Seed);
        string[] changes =
        [
            "echo $$ >>A",
            "head -c 30000 /dev/urandom >A",
            "rm -rf A",
            "mkdir A",
            "mv A B",
            "ln A B",
            "ln -sfn B A",
            "truncate -s 9000 A",
            "truncate -s 3M A",
            "fallocate -p -o 4096 -l 8192 A",
            "chmod 640 A",
            "chown -h 7:8 A",
            "dd if=/dev/urandom of=A bs=1000 seek=1040 count=20 conv=notrunc",
            "setfattr -n user.a -v $$ A",
            "setfattr -x user.a A",
        ];
        string[] names = ["a", "b", "c", "a/a", "a/b", "b/a"];
        // With a real clock, since these changes follow each other within a tick of the timestamps.
        using ChangeTracker tracker = new(Source, TimeProvider.System);
        TreeSender sender = new(Source, 0, TimeProvider.System) { Tracker = isTracked ? tracker : null };
        for (var round = 0; round < Cases.Or(15, 300); round++)
        {
            var script = Enumerable
                .Range(0, 8)
                .Select(_ =>
                    random
                        .GetItems(changes, 1)[0]
                        .Replace("A", random.GetItems(names, 1)[0])
                        .Replace("B", random.GetItems(names, 1)[0])
                );
            var text = string.Join("; ", script.Select(each => $"{each} || :"));
            // The tracker follows a hard link once a pass has seen it.
            foreach (var part in isTracked ? Regex.Split(text, @"(?<=ln [^-][^;]*); ") : [text])
            {
                await InSourceAsync($"({part}) 2>/dev/null");
                sender.Pass(_receiver.Apply, _ => { }, default);
            }

            await AssertEqualAsync();
        }
    }

    [Fact]
    public async Task A_tracked_pass_visits_only_changed_and_mapped_files_and_a_missed_write_is_found()
    {
        // No timestamp is trusted on a tmpfs, so each file that is visited is opened.
        await Shell.RunAsync("mount", "-t", "tmpfs", "tmpfs", Source);
        try
        {
            await InSourceAsync(
                "mkdir a b; touch -d 2001-02-03 a/1 a/2 b/3; ln b/3 b/4; head -c 4096 /dev/zero >mapped"
            );
            using var file = MemoryMappedFile.CreateFromFile($"{Source}/mapped");
            using var view = file.CreateViewAccessor();
            file.Dispose(); // only the mapping keeps it open
            using ChangeTracker tracker = new(Source, new FakeTimeProvider());
            TreeSender sender = new(Source, 0, TimeProvider.System) { Tracker = tracker };
            Visit();

            await InSourceAsync("echo changed >a/1");
            view.Write(0, 42);
            tracker.MarkChanged(OpenFiles.OfProcess($"/proc/{Environment.ProcessId}").ToHashSet());

            Assert.Equal(["1", "a", "mapped"], Visit().Order());
            await AssertEqualAsync();
            Assert.False(sender.HasMissedWrite(DateTimeOffset.MaxValue, default));

            await InSourceAsync("ln a/2 brief; echo unseen >brief; rm brief");
            Assert.Empty(Visit());
            Assert.True(sender.HasMissedWrite(DateTimeOffset.MaxValue, default));

            // This overflows the kernel's queue, which the stopped clock never reads.
            await InSourceAsync("for i in $(seq $(cat /proc/sys/fs/inotify/max_queued_events)); do echo >a/1; done");
            Assert.Contains("2", Visit());
            await AssertEqualAsync();

            List<string> Visit()
            {
                List<CopyChange> changes = [];
                sender.Pass(changes.Add, _ => { }, default);
                changes.ForEach(_receiver.Apply);
                return [.. changes.Where(each => each.Open is not null).Select(each => each.Open.Name.ToStringUtf8())];
            }
        }
        finally
        {
            Mounts.Detach(Source);
        }
    }

    [Fact]
    public async Task Only_the_changed_block_of_a_file_is_sent_again_also_after_a_write_through_a_mapping()
    {
        await InSourceAsync("head -c 3M /dev/urandom >table");
        using var file = MemoryMappedFile.CreateFromFile($"{Source}/table");
        using var view = file.CreateViewAccessor();
        view.Write(2_000_000, 1L);
        Assert.Equal(3 << 20, Pass());
        Assert.Equal(0, Pass());
        var written = File.GetLastWriteTimeUtc($"{Source}/table");
        await Eventually.HoldsAsync(
            () => DateTime.UtcNow > written.AddMilliseconds(50),
            "the next tick of the timestamps"
        );

        view.Write(2_000_000, 2L);

        Assert.Equal(8192, Pass());
        await AssertEqualAsync();
    }

    [Fact]
    public async Task A_renamed_file_is_not_sent_again()
    {
        await InSourceAsync("mkdir wal; head -c 1M /dev/urandom >wal/1; head -c 1M /dev/urandom >wal/2");
        Assert.Equal(2 << 20, Pass());

        await InSourceAsync("mv wal/1 wal/3; mv wal/2 wal/4; echo changed | dd of=wal/4 conv=notrunc status=none");

        Assert.Equal(8192, Pass());
        await AssertEqualAsync();
    }

    [Theory]
    [InlineData("..")]
    [InlineData("../outside")]
    [InlineData("")]
    public void A_name_that_leads_out_of_the_copy_is_rejected(string name)
    {
        var bytes = ByteString.CopyFromUtf8(name);
        CopyChange[] changes =
        [
            new()
            {
                Open = new()
                {
                    Name = bytes,
                    Type = TreeEntry.FileType,
                    Replace = true,
                },
            },
            new() { Remove = bytes },
            new()
            {
                Link = new() { Name = ByteString.CopyFromUtf8("link"), Target = { bytes } },
            },
        ];
        Assert.All(changes, change => Assert.Throws<InvalidDataException>(() => _receiver.Apply(change)));
    }

    [Fact]
    public async Task Nothing_is_written_or_linked_through_a_symbolic_link()
    {
        await InSourceAsync("mkdir ../outside; echo private >../outside/file; ln -s ../outside link");
        Pass();
        var (link, file) = (ByteString.CopyFromUtf8("link"), ByteString.CopyFromUtf8("file"));

        Assert.ThrowsAny<IOException>(() =>
            _receiver.Apply(
                new()
                {
                    Link = new() { Name = file, Target = { link, file } },
                }
            )
        );
        Assert.Throws<InvalidDataException>(() =>
            _receiver.Apply(
                new()
                {
                    Open = new() { Name = link, Type = TreeEntry.DirectoryType },
                }
            )
        );
    }

    [Fact]
    public async Task Data_that_arrives_damaged_is_noticed()
    {
        await InSourceAsync("echo good >file");

        var failure = Assert.Throws<IOException>(() =>
            _sender.Pass(
                change =>
                {
                    change.Chunk?.Writes[0].Data = ByteString.CopyFromUtf8("evil\n");
                    _receiver.Apply(change);
                },
                _ => { },
                default
            )
        );

        Assert.Contains("the copy of /file differs", failure.Message, StringComparison.Ordinal);
    }

    /// <returns>The bytes of data that were sent.</returns>
    int Pass()
    {
        var sent = 0;
        _sender.Pass(
            change =>
            {
                sent += change.Chunk?.Writes.Sum(write => write.Data.Length) ?? 0;
                _receiver.Apply(change);
            },
            _ => { },
            default
        );
        return sent;
    }

    Task<ShellResult> InSourceAsync(string script) => Shell.RunAsync("sh", "-ec", $"cd {Source}\n{script}");

    async Task AssertEqualAsync()
    {
        const string Archive =
            "tar -C \"$1\" -c --sort=name --numeric-owner --sparse --sparse-version=0.0 --format=pax --pax-option=delete=atime,delete=ctime,exthdr.name=x . | sha256sum; "
            + "cd \"$1\"; find . -print0 | sort -z | xargs -0 getfattr -h -d -m - -e hex";
        var (source, copy) = (
            await Shell.RunAsync("sh", "-ec", Archive, "sh", Source),
            await Shell.RunAsync("sh", "-ec", Archive, "sh", Copy)
        );
        Assert.True(source.Output == copy.Output, $"ORCH_SEED={Cases.Seed}\n{source.Output}\n{copy.Output}");
        Assert.Equal(TreeDigest.Of(Source, default).Hash, TreeDigest.Of(Copy, default).Hash);
    }
}
