using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Orchestrator.Runtime.Launch;
using Orchestrator.Runtime.State;
using Orchestrator.Testing;
using static Orchestrator.Runtime.Tests.ShimClient;

namespace Orchestrator.Runtime.Tests;

/// <summary>The parent of a pod's containers: what it does, and who may ask it.</summary>
[Collection(Containers.Name)]
public sealed class ShimTests
{
    /// <summary>CVE-2020-15257: a socket in the abstract name space is open to every container on the host's network.</summary>
    [Fact]
    public void The_shims_socket_is_a_file_that_only_root_may_speak_to()
    {
        using var sandbox = new Sandbox("sleep", "1000");
        var namespaces = sandbox.Linux["namespaces"]!.AsArray();
        namespaces.Remove(namespaces.First(each => (string?)each!["type"] == "network"));
        sandbox.Save();
        var socket = Start(sandbox);
        Assert.Equal(0, (int)(File.GetUnixFileMode(socket) & (UnixFileMode)0x3F)); // 077
        // Even with the file open to all, the shim looks at who is at the other end.
        File.SetUnixFileMode(socket, (UnixFileMode)0x1FF);
        const int noAnswer = 52; // curl(1), "the server did not reply anything"
        string[] ask = ["/usr/bin/curl", "--silent", "--http0.9", "--max-time", "2", "--unix-socket", socket, "http://shim/"];
        Assert.Contains("\"ok\":false", Orun.Run(ask[0], ask[1..]).Output, StringComparison.Ordinal);
        var stranger = Orun.Run("/usr/bin/setpriv", ["--reuid", "65534", "--clear-groups", .. ask]);
        Assert.Equal("", stranger.Output);
        Assert.Contains(stranger.ExitCode, (int[])[noAnswer, 7, 55, 56]); // closed before, or while, curl wrote its request, or took itself to be connected
        // A container on the host's network sees the socket's name, but the file is not in it, and there is no other name.
        Ask(socket, Create(sandbox));
        Ask(socket, """{"op":"start","id":"c"}""");
        Assert.NotEqual(0, sandbox.Do("exec", "c", "test", "-e", socket).ExitCode);
        var sockets = Open(File.ReadAllText(sandbox.Pod + "/shim.pid")).Where(file => file.StartsWith("socket:[", StringComparison.Ordinal)).Select(file => file["socket:[".Length..^1]).ToList();
        const int inode = 6, name = 7; // of /proc/net/unix
        var names = sandbox.Do("exec", "c", "cat", "/proc/net/unix").Succeeds().Output.Split('\n').Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(words => words.Length > name && sockets.Contains(words[inode])).Select(words => words[name]);
        Assert.Equal([socket], names.Distinct());
    }

    [Fact]
    public void A_long_line_is_logged_in_parts_and_a_full_log_makes_room_for_the_next()
    {
        const string long20000 = "head -c 20000 /dev/zero | tr '\\0' x; echo; echo after";
        using var sandbox = new Sandbox().Shell(long20000);
        sandbox.Save();
        var socket = Start(sandbox);
        Ask(socket, Create(sandbox, ""","logMaxBytes":4096,"logMaxFiles":2"""));
        Ask(socket, """{"op":"start","id":"c"}""");
        Sandbox.Until("its end is known", () => File.Exists(sandbox.Pod + "/c.exit.json"));
        static string Said(string line) => line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..]; // after the time
        Assert.Equal(["stdout P " + new string('x', 16384)], File.ReadLines(sandbox.Pod + "/log.1").Select(Said));
        Assert.Equal(["stdout F " + new string('x', 20000 - 16384), "stdout F after"], File.ReadLines(sandbox.Pod + "/log").Select(Said));
    }

    /// <summary>CVE-2026-53489: what stands in the place of a log may be a way to another file, or to a standstill.</summary>
    [Theory]
    [InlineData("link")]
    [InlineData("fifo")]
    [InlineData("directory")]
    public void A_log_that_is_no_plain_file_is_refused(string kind)
    {
        using var sandbox = new Sandbox("echo", "stolen");
        var socket = Start(sandbox);
        string log = sandbox.Pod + "/log", canary = sandbox.Directory + "/canary";
        File.WriteAllText(canary, "whole");
        if (kind == "link") File.CreateSymbolicLink(log, canary);
        else if (kind == "fifo") Orun.Run("/bin/mknod", log, "p").Succeeds();
        else Directory.CreateDirectory(log);
        var answer = Say(socket, $$"""{"op":"create","id":"c","bundle":"{{sandbox.Directory}}","log":"{{log}}"}""");
        Assert.False((bool)answer["ok"]!);
        Assert.Equal("whole", File.ReadAllText(canary));
        Assert.True((bool)Say(socket, """{"op":"list"}""")["ok"]!);
    }

    [Fact]
    public async Task A_fence_that_is_not_put_off_ends_the_containers_and_lets_none_start()
    {
        using var sandbox = new Sandbox("sleep", "1000");
        var socket = Start(sandbox);
        const int longEnough = 60_000;
        Ask(socket, $$"""{"op":"fence","milliseconds":{{longEnough}}}""");
        Ask(socket, Create(sandbox));
        Ask(socket, """{"op":"start","id":"c"}""");
        Ask(socket, """{"op":"fence","milliseconds":0}""");
        await Eventually.HoldsAsync(() => (string?)Say(socket, """{"op":"list"}""")["containers"]![0]!["status"] == "stopped", "the container's end");
        Assert.Equal(9, (int)Say(socket, """{"op":"list"}""")["containers"]![0]!["signal"]!);
        var refused = Say(socket, $$"""{"op":"create","id":"d","bundle":"{{sandbox.Directory}}","log":"{{sandbox.Pod}}/log"}""");
        Assert.Equal("the pod is fenced: its node must not run it", (string?)refused["error"]);

        Ask(socket, $$"""{"op":"fence","milliseconds":{{longEnough}}}""");
        Ask(socket, """{"op":"delete","id":"c"}""");
        Ask(socket, $$"""{"op":"create","id":"d","bundle":"{{sandbox.Directory}}","log":"{{sandbox.Pod}}/log"}""");
        Ask(socket, """{"op":"start","id":"d"}""");
        Assert.Contains("fenced: c was killed", File.ReadAllText(sandbox.Pod + "/shim.log"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_fence_falls_while_the_shim_stands_still_as_for_a_disk_that_hangs()
    {
        using var sandbox = new Sandbox("sleep", "1000");
        var (socket, shim, pid) = Fenced(sandbox);
        const int soon = 1000;
        Ask(socket, $$"""{"op":"fence","milliseconds":{{soon}}}""");
        Orun.Run("/bin/kill", "-STOP", shim).Succeeds();
        Sandbox.Until("its end, though nobody reaps it", () => ProcessClock.StartTime(pid) is null);
        Orun.Run("/bin/kill", "-CONT", shim).Succeeds();
        Sandbox.Until("it is told", () => (string?)Say(socket, """{"op":"list"}""")["containers"]![0]!["status"] == "stopped");
        Assert.Equal("the pod is fenced: its node must not run it", (string?)Say(socket, $$"""{"op":"create","id":"d","bundle":"{{sandbox.Directory}}","log":"{{sandbox.Pod}}/log"}""")["error"]);
    }

    [Fact]
    public void A_container_that_got_its_stop_signal_is_killed_even_if_the_fence_is_put_off()
    {
        using var sandbox = new Sandbox("sleep", "1000"); // as PID 1 it ignores SIGTERM
        var (socket, _, pid) = Fenced(sandbox);
        Ask(socket, """{"op":"fence","milliseconds":1000,"graceMilliseconds":1000}""");
        Ask(socket, """{"op":"fence","milliseconds":600000}""");
        Sandbox.Until("its end", () => ProcessClock.StartTime(pid) is null);
        Assert.True((bool?)Say(socket, """{"op":"list"}""")["containers"]![0]!["fenced"]);
    }

    [Fact]
    public void What_is_fenced_ends_with_its_shim()
    {
        using var sandbox = new Sandbox("sleep", "1000");
        var (_, shim, pid) = Fenced(sandbox);
        Orun.Run("/bin/kill", "-KILL", shim).Succeeds();
        Sandbox.Until("its end", () => ProcessClock.StartTime(pid) is null);
    }

    [Fact]
    public void A_word_that_comes_too_late_puts_no_fence_off()
    {
        using var sandbox = new Sandbox("sleep", "1000");
        var (socket, _, pid) = Fenced(sandbox);
        var now = (long)Stopwatch.GetElapsedTime(0).TotalMilliseconds;
        Ask(socket, $$"""{"op":"fence","milliseconds":60000,"until":{{now}}}""");
        Sandbox.Until("its end", () => ProcessClock.StartTime(pid) is null);
    }

    // A container that runs, the fence far away.
    static (string Socket, string Shim, int Pid) Fenced(Sandbox sandbox)
    {
        var socket = Start(sandbox);
        Ask(socket, """{"op":"fence","milliseconds":60000}""");
        Ask(socket, Create(sandbox));
        Ask(socket, """{"op":"start","id":"c"}""");
        return (socket, File.ReadAllText(sandbox.Pod + "/shim.pid"), sandbox.Pid());
    }

    [Fact]
    public void A_stream_that_never_ends_and_an_asker_that_breaks_off_leave_the_shim_as_it_was()
    {
        using var sandbox = new Sandbox("sleep", "1000");
        var socket = Start(sandbox);
        var pid = int.Parse(File.ReadAllText(sandbox.Pod + "/shim.pid"), CultureInfo.InvariantCulture);
        Assert.True((bool)Say(socket, """{"op":"list"}""")["ok"]!); // it has opened all that it needs
        var before = Directory.GetFiles($"/proc/{pid}/fd").Length;
        for (var i = 0; i < 300; i++)
        {
            using var asker = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            asker.Connect(new UnixDomainSocketEndPoint(socket));
            asker.Send("{\"op\":\"li"u8);
        }

        Sandbox.Until("the descriptors are back", () => Directory.GetFiles($"/proc/{pid}/fd").Length <= before);
        Assert.True((bool)Say(socket, """{"op":"list"}""")["ok"]!);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)] // a container with a hook is launched by a child of the shim's
    public void A_container_lives_its_life_under_the_shim(bool hasHook)
    {
        using var sandbox = new Sandbox().Shell("cd /proc/self/fd; echo *; cat /proc/self/oom_score_adj; echo to-errors >&2; read line || echo no-input; sleep 1000");
        sandbox.Process["oomScoreAdj"] = 555;
        if (hasHook) sandbox.Config["hooks"] = JsonNode.Parse("""{"poststart":[{"path":"/bin/true"}]}""");
        sandbox.Save();
        var socket = Start(sandbox);
        var shim = int.Parse(File.ReadAllText(sandbox.Pod + "/shim.pid"), CultureInfo.InvariantCulture);
        var score = File.ReadAllText($"/proc/{shim}/oom_score_adj");
        var created = Say(socket, Create(sandbox));
        Assert.True((bool)created["ok"]!, created.ToJsonString());
        var pid = (int)created["pid"]!;
        Assert.Contains($"PPid:\t{shim}\n", File.ReadAllText($"/proc/{pid}/status"), StringComparison.Ordinal);
        // While it waits for start it has nothing of the shim's open: no socket, no lock, no log.
        var held = Directory.GetFiles($"/proc/{pid}/fd").Select(file => new FileInfo(file).LinkTarget ?? "").ToList();
        Assert.DoesNotContain(held, target => target.Contains("shim", StringComparison.Ordinal) || target.Contains("socket", StringComparison.Ordinal) || target.EndsWith("/log", StringComparison.Ordinal));
        Assert.Equal("created", sandbox.Status());
        Ask(socket, """{"op":"start","id":"c"}""");
        Sandbox.Until("it has said all", () => File.ReadAllText(sandbox.Pod + "/log") is var log && log.Contains("no-input\n", StringComparison.Ordinal) && log.Contains("to-errors\n", StringComparison.Ordinal));
        var said = File.ReadAllLines(sandbox.Pod + "/log").Select(line => string.Join(' ', line.Split(' ')[1..])).Order(StringComparer.Ordinal).ToList();
        Assert.Equal(["stderr F to-errors", "stdout F 0 1 2", "stdout F 555", "stdout F no-input"], said.Select(line => line.Replace(" 1 2 3", " 1 2", StringComparison.Ordinal)));
        Assert.Equal(score, File.ReadAllText($"/proc/{shim}/oom_score_adj"));
        Ask(socket, """{"op":"kill","id":"c","signal":9}""");
        Sandbox.Until("its end is known", () => File.Exists(sandbox.Pod + "/c.exit.json"));
        Assert.Equal(137, (int)JsonNode.Parse(File.ReadAllText(sandbox.Pod + "/c.exit.json"))!["exitCode"]!);
        Ask(socket, """{"op":"delete","id":"c"}""");
        Assert.Empty(sandbox.CgroupDirectories());
    }

    [Fact]
    public void What_can_not_be_launched_is_an_answer_and_leaves_nothing()
    {
        using var sandbox = new Sandbox("no-such-program");
        sandbox.Save();
        var socket = Start(sandbox);
        var create = Create(sandbox);
        Assert.Contains("no-such-program", (string)Say(socket, create)["error"]!, StringComparison.Ordinal);
        File.WriteAllText(sandbox.ConfigPath, "{");
        Assert.Contains("config", (string)Say(socket, create)["error"]!, StringComparison.Ordinal);
        File.WriteAllBytes(sandbox.Rootfs + "/bin/garbage", [0x7F, 1, 2, 3]);
        File.SetUnixFileMode(sandbox.Rootfs + "/bin/garbage", (UnixFileMode)0x1ED);
        sandbox.Args("garbage").Save();
        Ask(socket, create);
        Assert.Contains("exec garbage: exec format error", (string)Say(socket, """{"op":"start","id":"c"}""")["error"]!, StringComparison.Ordinal);
        Sandbox.Until("its end is known", () => File.Exists(sandbox.Pod + "/c.exit.json"));
        Ask(socket, """{"op":"delete","id":"c"}""");
        Assert.Empty(sandbox.CgroupDirectories());
        Assert.Empty(Directory.EnumerateFileSystemEntries(sandbox.State));
    }

    [Theory]
    [InlineData("7fbacd000000-7fbacd011000 rw-p 00000000 00:00 0 ", 0x7fbacd000000, 0x7fbacd011000)]
    [InlineData("7fbacfc01000-7fbae0e1c000 ---p 00000000 00:00 0 ", 0x7fbacfc01000, 0x7fbae0e1c000)]
    public void What_a_shim_has_written_is_kept_from_its_containers(string line, long start, long end) =>
        Assert.Equal(((nint)start, (nint)end), WithheldMemory.Range(line));

    [Theory]
    [InlineData("00401000-005cb000 r-xp 00001000 fe:00 11666506 /usr/bin/orun")]
    [InlineData("7fbae0e24000-7fbae0e26000 r-xp 00000000 00:00 0 [vdso]")]
    [InlineData("")]
    public void Code_is_not_kept_from_them(string line) => Assert.Null(WithheldMemory.Range(line));
}
