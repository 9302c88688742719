using System.Text;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.NodeAgent.Builds;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Tests.Machine;

namespace Orchestrator.NodeAgent.Tests.Builds;

public sealed class BuildCacheTests : IDisposable
{
    const int LayerBytes = 1 << 20;

    readonly TemporaryDirectory _directory = new();
    readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow.AddDays(1));
    readonly NodeAgentOptions _options;
    readonly Workspace _workspace;
    BuildCache _cache;

    public BuildCacheTests()
    {
        _options = new()
        {
            NodeName = "n",
            Address = System.Net.IPAddress.Loopback,
            Servers = [],
            DataDirectory = _directory["data"],
            RunDirectory = _directory["run"],
        };
        _workspace = Workspace.Create(_options);
        _cache = new BuildCache(_directory["cache"], "boot-1", _time);
    }

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_least_recently_used_layers_go_first_and_none_that_a_build_holds()
    {
        using CacheLease running = new(_cache, "user");
        Add("held", "old", "used", "new");
        Assert.NotNull(running.FindLayer("held"));
        Assert.True(Has("old") && Has("new") && Has("used"));

        _cache.Trim(limitBytes: (2 * LayerBytes) + (LayerBytes / 2), static () => false);
        Assert.Equal((true, false, false, true), (Has("held"), Has("old"), Has("new"), Has("used")));

        _cache.Trim(long.MaxValue, isDiskShort: static () => true);
        Assert.Equal((true, false), (Has("held"), Has("used")));
        Assert.Single(Directory.GetFileSystemEntries(_cache.Keys));
    }

    [Fact]
    public void A_cache_mount_counts_with_what_its_last_build_left()
    {
        string mount;
        using (CacheLease build = new(_cache, "user"))
        {
            mount = build.UseMount("m", _workspace, path => Directory.CreateDirectory(path));
            File.WriteAllBytes(Path.Combine(mount, "file"), new byte[LayerBytes]);
            _cache.Trim(0, static () => false);
        }

        _cache.Trim(2 * LayerBytes, static () => false);
        Assert.True(Directory.Exists(mount));
        _cache.Trim(LayerBytes / 2, static () => false);
        Assert.False(Directory.Exists(mount));
    }

    [Fact]
    public async Task An_entry_that_is_too_deep_to_measure_is_evicted_alone()
    {
        Add("layer");
        string mount;
        using (CacheLease build = new(_cache, "user"))
            mount = build.UseMount("m", _workspace, path => Directory.CreateDirectory(path));
        await Given.RunAsync("mkdir", "-p", Path.Join([mount, .. Enumerable.Repeat(new string('d', 200), 25)]));
        _cache.Trim(2 * LayerBytes, static () => false);
        Assert.Equal((false, true), (Directory.Exists(mount), Has("layer")));
    }

    [Theory]
    [InlineData("boot-1", true)]
    [InlineData("boot-2", false)]
    public void Unflushed_layers_outlive_the_agent_but_not_the_machine(string bootId, bool isKept)
    {
        Add("layer");
        _cache = new BuildCache(_directory["cache"], bootId, _time);
        Assert.Equal(isKept, Has("layer"));
    }

    [Fact]
    public async Task Flushed_layers_outlive_the_machine()
    {
        // A file system of its own, so that the flush does not wait for what other tests write.
        await Given.RunAsync("mount", "-t", "tmpfs", "tmpfs", Directory.CreateDirectory(_directory["memory"]).FullName);
        var workspace = Workspace.Create(_options with { DataDirectory = _directory["memory"] });
        _cache = new BuildCache(_directory["memory/cache"], "boot-1", _time);
        using (CacheLease build = new(_cache, "user"))
            build.SetKey("layer", build.AddLayer(workspace.NewTree().Root, workspace), workspace);
        _cache.Flush();
        _cache = new BuildCache(_directory["memory/cache"], "boot-2", _time);
        Assert.True(Has("layer"));
    }

    [Fact]
    public async Task A_build_is_stopped_before_the_disk_makes_the_node_evict_pods()
    {
        Add("layer");
        BuildDisk disk = new(_options with { EvictionHard = "nodefs.available<100%" });
        var why = await disk.WatchAsync(new TaskCompletionSource().Task, _cache, TimeProvider.System);
        Assert.Contains("nearly full", why, StringComparison.Ordinal);
        Assert.False(Has("layer"));
    }

    [Fact]
    public void A_secret_is_masked_wherever_the_output_is_split()
    {
        var text = "a secsecret b secre"u8.ToArray();
        for (var split = 0; split <= text.Length; split++)
        {
            SecretMask mask = new(["secret\n"u8.ToArray(), "a"u8.ToArray()]);
            byte[] shown =
            [
                .. mask.Apply(text.AsSpan(0, split), false),
                .. mask.Apply(text.AsSpan(split), false),
                .. mask.Apply([], true),
            ];
            Assert.Equal("a sec**** b secre", Encoding.ASCII.GetString(shown));
        }
    }

    void Add(params string[] keys)
    {
        using CacheLease build = new(_cache, "user");
        foreach (var key in keys)
        {
            var tree = _workspace.NewTree();
            File.WriteAllBytes(tree.FullPath("file"), new byte[LayerBytes]);
            build.SetKey(key, build.AddLayer(tree.Root, _workspace), _workspace);
        }
    }

    bool Has(string key)
    {
        _time.Advance(TimeSpan.FromMinutes(1));
        using CacheLease build = new(_cache, "user");
        return build.FindLayer(key) is not null;
    }
}
