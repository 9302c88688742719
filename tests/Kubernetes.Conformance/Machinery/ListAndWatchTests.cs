namespace Orchestrator.Kubernetes.Conformance.Machinery;

[Trait("Duration", "long")]
public sealed class ListAndWatchTests : ConformanceTest
{
    const int Templates = 100,
        PageSize = 17;

    [ApiTest("API Chunking, server should return chunks of results for list calls")]
    public async Task Pages_are_of_one_version_and_count_what_remains()
    {
        await CreateTemplatesAsync();
        var first = (await PageAsync("")).Accepted();
        await CreateAsync(Kind.PodTemplate, "written-meanwhile", "template: $0", Template("web"));
        await AssertPagesAsync(first, 0);
        Assert.Equal(
            Templates + 1,
            (await Api.GetAsync(Kind.PodTemplate.PathIn(Namespace))).Shows("metadata.continue: null").Items().Count
        );
    }

    /// <summary>A server forgets old versions after some minutes or after some thousands of writes, so both are supplied.</summary>
    [ApiTest(
        "API Chunking, server should support continue listing from the last key even if the original version has been compacted away",
        Serial = true
    )]
    public async Task An_expired_list_continues_from_its_last_key()
    {
        const int Writers = 12,
            WritesPerPoll = 200,
            MaxPollsWithWrites = 8;
        await CreateTemplatesAsync();
        var first = (await PageAsync("")).Accepted().Shows("metadata.remainingItemCount: $0", Templates - PageSize);
        var counters = await Task.WhenAll(
            Enumerable.Range(0, Writers).Select(i => CreateAsync(Kind.ConfigMap, $"counter-{i}"))
        );
        var polls = 0;
        var token = await RetryAsync(
            async () =>
            {
                if (polls++ < MaxPollsWithWrites)
                    await Task.WhenAll(counters.Select(WriteAsync));
                var response = await PageAsync(first.Text("metadata.continue"));
                Assert.Equal(410, response.Code);
                return response.Body.Shows("reason: Expired").Text("metadata.continue");
            },
            extraSeconds: 600
        );
        var second = (await PageAsync(token)).Accepted();
        Assert.NotEqual(first.Version(), second.Version());
        await AssertPagesAsync(second, PageSize);

        static async Task WriteAsync(Resource counter)
        {
            for (var i = 0; i < WritesPerPoll; i++)
                await counter.PatchAsync("data.count: $0", $"{i}");
        }
    }

    [ApiTest("watch-configmaps-closed-and-restarted", "watch-configmaps-from-resource-version")]
    public async Task A_watch_resumes_from_a_version()
    {
        string version;
        var settings = Ref(Kind.ConfigMap, "settings");
        using (var first = await WatchAsync(Kind.ConfigMap, Mine))
        {
            await CreateAsync(Kind.ConfigMap, "settings");
            var written = await settings.UpdateAsync("data.step: one");
            await first.ExpectAsync("ADDED");
            await first.ExpectAsync("MODIFIED", written);
            version = written.Version();
        }

        var missed = await settings.UpdateAsync("data.step: two");
        await settings.DeleteAsync();
        using var second = await WatchAsync(Kind.ConfigMap, Mine, version);
        await second.ExpectAsync("MODIFIED", missed);
        await second.ExpectAsync("DELETED");
    }

    [ApiTest("watch-configmaps-with-multiple-watchers")]
    public async Task Each_watcher_sees_what_its_selector_matches()
    {
        using var a = await WatchAsync(Kind.ConfigMap, "labelSelector=team=a");
        using var b = await WatchAsync(Kind.ConfigMap, "labelSelector=team=b");
        using var both = await WatchAsync(Kind.ConfigMap, "labelSelector=team in (a,b)", version: "");
        foreach (var (team, own) in new[] { ("a", a), ("b", b), ("a", a) })
        {
            var settings = await CreateAsync(Kind.ConfigMap, team, "metadata.labels.team: $0", team);
            var written = await settings.UpdateAsync("data.step: one");
            await settings.DeleteAsync();
            foreach (var watch in new[] { own, both })
            {
                await watch.ExpectAsync("ADDED", settings.Created);
                await watch.ExpectAsync("MODIFIED", written);
                await watch.ExpectAsync("DELETED", "metadata.name: $0", team);
            }
        }
    }

    [ApiTest("watch-configmaps-label-changed")]
    public async Task An_object_leaves_and_reenters_a_selector()
    {
        using var watch = await WatchAsync(Kind.ConfigMap, "labelSelector=team=a");
        var settings = await CreateAsync(Kind.ConfigMap, "settings", "metadata.labels.team: a");
        await settings.UpdateAsync("metadata.labels.team: b");
        await settings.UpdateAsync("data.step: unseen");
        var returned = await settings.UpdateAsync("metadata.labels.team: a");
        await watch.ExpectAsync("ADDED");
        await watch.ExpectAsync("DELETED");
        await watch.ExpectAsync("ADDED", returned);
        await watch.ExpectAsync("MODIFIED", await settings.UpdateAsync("data.step: seen"));
        await settings.DeleteAsync();
        await watch.ExpectAsync("DELETED");
    }

    [ApiTest("watch-consistency")]
    public async Task Watches_that_start_at_each_event_agree_on_the_order()
    {
        const int Objects = 10,
            Events = 3 * Objects;
        var watches = new List<ApiWatch> { await WatchAsync(Kind.ConfigMap, Mine) };
        var writing = Task.WhenAll(
            Enumerable
                .Range(0, Objects)
                .Select(async i =>
                {
                    var settings = await CreateAsync(Kind.ConfigMap, $"settings-{i}");
                    await settings.PatchAsync("data.step: one");
                    await settings.DeleteAsync();
                })
        );
        for (var i = 0; i < Events; i++)
        {
            var next = await Task.WhenAll(watches.Select(watch => watch.NextAsync()));
            var version = Assert.Single(next.Select(each => each.Object.Version()).Distinct());
            watches.Add(await WatchAsync(Kind.ConfigMap, Mine, version));
        }

        await writing;
        watches.ForEach(watch => watch.Dispose());
    }

    static string NameOf(int number) => $"template-{number:000}";

    async Task CreateTemplatesAsync()
    {
        for (var i = 0; i < Templates; i++)
            await CreateAsync(Kind.PodTemplate, NameOf(i), "template: $0", Template("web"));
    }

    Task<ApiResponse> PageAsync(string token) =>
        Api.SendAsync(
            "GET",
            $"{Kind.PodTemplate.PathIn(Namespace)}?limit={PageSize}&continue={Uri.EscapeDataString(token)}"
        );

    async Task AssertPagesAsync(JsonObject page, int seen)
    {
        var version = page.Version();
        while (true)
        {
            Assert.InRange(page.Items().Count, 1, PageSize);
            Assert.Equal(
                Enumerable.Range(seen, page.Items().Count).Select(NameOf),
                page.Items().Select(each => each.Name())
            );
            seen += page.Items().Count;
            page.Shows("metadata: {resourceVersion: $0, remainingItemCount: $1}", version, Templates - seen);
            if (page.At("metadata.continue") is not { Length: > 0 } token)
                break;
            page = (await PageAsync(token)).Accepted();
        }

        Assert.Equal(Templates, seen);
        Assert.Null(page.At("metadata.remainingItemCount"));
    }
}
