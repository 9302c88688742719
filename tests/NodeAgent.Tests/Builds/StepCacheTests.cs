using Google.Protobuf;

namespace Orchestrator.NodeAgent.Tests.Builds;

public sealed class StepCacheTests(BuildAgent node) : IClassFixture<BuildAgent>
{
    const string Random = "RUN cat /proc/sys/kernel/random/uuid >/random";

    readonly TestBuild _build = new(node.Agent, $"{Guid.NewGuid()}");

    [Fact]
    public async Task A_change_reruns_the_steps_after_it_and_transfers_only_the_changed_file()
    {
        string[] steps = ["COPY lib /lib2", Random, "COPY src /src", "RUN cat /src/* >/all"];
        _build.File("lib/a", "a").File("src/b", "b").File("src/c", "c").File("src/same", "c").File("unused", "u");
        var first = (await _build.RunAsync(steps)).Succeeded();
        Assert.Equal(["lib/a", "src/b", "src/c"], first.Received);

        var again = await _build.File("unused", "changed").RunAsync(steps);
        Assert.Equal((4, 0), (again.Cached, again.Received.Count));
        Assert.Equal(first.Manifest, again.Manifest);

        var changed = await _build.File("src/b", "B").RunAsync(steps);
        Assert.Equal(["src/b"], changed.Received);
        Assert.Equal((2, "Bcc", first.Text("random")), (changed.Cached, changed.Text("all"), changed.Text("random")));

        var setuid = await _build.File("src/b", "B", 0b100_111_101_101).RunAsync(steps);
        Assert.Equal(
            (2, 0, 0b100_111_101_101),
            (setuid.Cached, setuid.Received.Count, (int)setuid.Files["src/b"].Mode)
        );
    }

    [Theory]
    [InlineData("blob", 1)]
    [InlineData("digests", 1)]
    [InlineData("checksum", 0)]
    [InlineData("copied", 0)]
    [InlineData("*", 0)]
    public async Task Damaged_files_of_the_cache_are_made_again(string pattern, int cached)
    {
        var cache = Path.Combine(node.Agent.Options.DataDirectory, "builds", "cache");
        EnumerationOptions files = new()
        {
            RecurseSubdirectories = true,
            AttributesToSkip = FileAttributes.ReparsePoint,
        };
        var others = Directory.GetFiles(cache, pattern, files);
        (await _build.File("a", "content").RunAsync("COPY a /copied")).Succeeded();
        foreach (var file in Directory.GetFiles(cache, pattern, files).Except(others))
            File.WriteAllBytes(file, new byte[new FileInfo(file).Length]);

        var again = (await _build.RunAsync("COPY a /copied")).Succeeded();

        Assert.Equal((cached, "content"), (again.Cached, again.Text("copied")));
    }

    [Fact]
    public async Task Builds_at_the_same_time_run_a_common_step_once()
    {
        var builds = await Task.WhenAll(
            Enumerable.Range(0, 6).Select(_ => new TestBuild(node.Agent, _build.Start.User).RunAsync(Random))
        );
        Assert.Equal(5, builds.Sum(build => build.Succeeded().Cached));
        Assert.Single(builds.Select(build => Convert.ToHexString(build.Manifest)).Distinct());
    }

    [Fact]
    public async Task Users_share_no_layers_files_or_cache_mounts()
    {
        string[] steps = ["COPY a /", "RUN --mount=type=cache,target=/c echo x >>/c/log && cp /c/log /log"];
        (await _build.File("a", "a").RunAsync(steps)).Succeeded();
        var other = await new TestBuild(node.Agent, "other").File("a", "a").RunAsync(steps);
        Assert.Equal((0, 1, "x\n"), (other.Cached, other.Received.Count, other.Text("log")));

        _build.Start.NoCache = true;
        var own = await _build.RunAsync(steps);
        Assert.Equal((0, "x\nx\n"), (own.Cached, own.Text("log")));
    }

    [Fact]
    public async Task A_layer_that_no_cache_replaced_is_the_parent_of_later_builds()
    {
        (await _build.RunAsync(Random, "RUN cp /random /copy")).Succeeded();
        _build.Start.NoCache = true;
        var fresh = await _build.RunAsync(Random);
        _build.Start.NoCache = false;
        Assert.Equal(fresh.Text("random"), (await _build.RunAsync(Random, "RUN cp /random /copy")).Text("copy"));
    }

    [Fact]
    public async Task Arguments_and_bound_files_are_part_of_the_key_but_proxies_and_secrets_are_not()
    {
        string[] steps =
        [
            "ARG A",
            "RUN --mount=target=/m --mount=type=secret,id=s echo $A $(cat /m/f) $http_proxy >/out",
        ];
        (_build.Start.Args["A"], _build.Start.Args["HTTP_PROXY"]) = ("1", "first");
        Assert.Equal("1 f first\n", (await _build.File("f", "f").RunAsync(steps)).Succeeded().Text("out"));
        (_build.Start.Args["HTTP_PROXY"], _build.Start.Secrets["s"]) = ("second", ByteString.CopyFromUtf8("new"));
        Assert.Equal(1, (await _build.RunAsync(steps)).Cached);
        _build.Start.Args["A"] = "2";
        Assert.Equal("2 f second\n", (await _build.RunAsync(steps)).Text("out"));
        Assert.Equal("2 g second\n", (await _build.File("f", "g").RunAsync(steps)).Text("out"));
    }

    [Fact]
    public async Task A_copy_stays_cached_when_its_stage_changes_elsewhere_or_it_is_linked()
    {
        (await _build.File("a", "a").RunAsync(Steps("1"))).Succeeded();
        var changed = await _build.RunAsync(Steps("2"));
        Assert.Equal((2, "same\n", "a"), (changed.Cached, changed.Text("out"), changed.Text("linked")));

        static string[] Steps(string version) =>
            [
                $"RUN echo {version} >/other && echo same >/out",
                "FROM test/busybox:1",
                "COPY --from=0 /out /",
                $"RUN echo {version} >/v",
                "COPY --link a /linked",
            ];
    }

    [Fact]
    public async Task A_cache_mount_can_start_from_a_stage_and_have_an_owner()
    {
        var built = await _build.RunAsync(
            "RUN mkdir /seed && echo seeded >/seed/f",
            "FROM test/busybox:1",
            "RUN --mount=type=cache,target=/c,from=0,source=/seed,uid=7,mode=700,sharing=locked "
                + "busybox stat -c '%u %a' /c && cat /c/f"
        );
        Assert.Equal("7 700\nseeded\n", built.Succeeded().Output);
    }
}
