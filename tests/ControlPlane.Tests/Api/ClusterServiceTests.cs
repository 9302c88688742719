using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Api;

/// <summary>The API over a log without Raft.</summary>
public sealed class ClusterServiceTests : IAsyncLifetime
{
    ClusterStore _store = null!; // opened before each test
    ClusterService _api = null!; // as above

    ScriptedLog Log => (ScriptedLog)_store.Log;

    public Task InitializeAsync() => OpenAsync(historyRevisions: 100);

    async Task OpenAsync(int historyRevisions)
    {
        _store = await ScriptedLog.OpenStoreAsync(historyRevisions);
        _api = DirectCall.ApiOver(_store);
    }

    public async Task DisposeAsync() => await _store.DisposeAsync();

    [Fact]
    public async Task A_transaction_puts_and_deletes_many_objects_at_one_revision()
    {
        await PutAsync("a", "b");
        var reply = await TransactAsync([Compare("a", await RevisionOfAsync("a"))], Put("c"), Put("a", "changed"), Deletion("b"));
        Assert.Equal(2, reply.Revision);
        Assert.Equal([2L, 2L], reply.Resources.Take(2).Select(each => each.Revision));
        Assert.True(reply.Resources[2].Json.IsEmpty);
        Assert.Equal(["a", "c"], (await ListAsync()).Resources.Select(each => each.Name));
    }

    [Theory]
    [InlineData("a", 99)]
    [InlineData("a", 0)]
    [InlineData("new", 1)]
    public async Task A_transaction_whose_comparison_fails_changes_nothing_and_says_what_it_found(string name, long revision)
    {
        await PutAsync("a");
        var refused = await Assert.ThrowsAsync<RpcException>(() => TransactAsync([Compare(name, revision)], Put("b"), Deletion("a")));
        Assert.Equal(StatusCode.Aborted, refused.StatusCode);
        Assert.Contains($"namespace/{name}", refused.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(1, _store.Current.Revision);
    }

    [Fact]
    public async Task A_transaction_with_anything_wrong_in_it_changes_nothing_and_names_all_of_it()
    {
        var refused = await Assert.ThrowsAsync<RpcException>(() => TransactAsync(
            [], Put("fine"), new TransactOperation { Put = ByteString.CopyFromUtf8("""{"kind":"Namespace","apiVersion":"v1","metadata":{"name":"UPPER"}}""") },
            new TransactOperation(), Put("fine")));
        var problems = ProblemList.Parser.ParseFrom(refused.Trailers.Single(each => each.Key == "problems-bin").ValueBytes).Problems;
        Assert.Equal([1, 2, 3], problems.Select(each => each.Index).Distinct().Order());
        Assert.Equal(0, _store.Current.Revision);
    }

    [Theory]
    [InlineData("""{"kind":"ServiceAccount","apiVersion":"v1","metadata":{"name":"web"}}""")]
    [InlineData("""{"kind":"List","apiVersion":"v1","items":[]}""")]
    public async Task What_files_may_hold_and_nothing_comes_of_is_refused_in_a_request(string json)
    {
        var put = new TransactOperation { Put = ByteString.CopyFromUtf8(json) };
        foreach (var write in (Func<Task>[])[() => TransactAsync([], Put("a"), put), () => _api.Apply(new ApplyRequest { Objects = { Put("a").Put, put.Put } }, new DirectCall())])
            Assert.Equal(StatusCode.InvalidArgument, (await Assert.ThrowsAsync<RpcException>(write)).StatusCode);
        Assert.Equal(0, _store.Current.Revision);
    }

    [Fact]
    public async Task A_repeated_transaction_is_done_once()
    {
        var request = new TransactRequest { RequestId = "once", Operations = { Put("a") } };
        var first = await _api.Transact(request, new DirectCall());
        await PutAsync("b");
        var again = await _api.Transact(request, new DirectCall());
        Assert.Equal((1L, 1L, 2L), (first.Revision, again.Revision, _store.Current.Revision));
    }

    [Fact]
    public async Task What_was_read_before_somebody_else_has_deleted_it_is_not_put_back()
    {
        await PutAsync("a");
        await TransactAsync([], Deletion("a"));
        var refused = await Assert.ThrowsAsync<RpcException>(() => TransactAsync([], Put("a", "mine", "1")));
        Assert.Equal(StatusCode.Aborted, refused.StatusCode);
        TransactRequest again = new() { RequestId = "again", Operations = { Put("a", "mine") } };
        Assert.Equal((await _api.Transact(again, new DirectCall())).Revision, (await _api.Transact(again, new DirectCall())).Revision);
    }

    [Fact]
    public async Task What_was_read_before_somebody_else_has_changed_it_is_a_conflict_for_apply_and_put()
    {
        await PutAsync("a");
        await TransactAsync([], Put("a", "changed"));
        foreach (var write in (Func<string, Task>[])[version => TransactAsync([], Put("a", "mine", version)), version => _api.Apply(new ApplyRequest { Objects = { Put("a", "mine", version).Put } }, new DirectCall())])
        {
            var refused = await Assert.ThrowsAsync<RpcException>(() => write("1"));
            Assert.Equal(StatusCode.Aborted, refused.StatusCode);
            Assert.Equal("metadata.resourceVersion", Assert.Single(ProblemList.Parser.ParseFrom(refused.Trailers.Single(each => each.Key == "problems-bin").ValueBytes).Problems).Path);
        }

        Assert.Equal(2, _store.Current.Revision);
        await TransactAsync([], Put("a", "mine", "2"));
        await _api.Apply(new ApplyRequest { Objects = { Put("a", "mine-again", "3").Put } }, new DirectCall());
        Assert.Equal(4, _store.Current.Revision);
    }

    [Fact]
    public async Task A_request_that_is_repeated_is_no_conflict_with_itself()
    {
        await PutAsync("a");
        var put = new TransactRequest { RequestId = "put", Operations = { Put("a", "mine", "1") } };
        Assert.Equal((await _api.Transact(put, new DirectCall())).Revision, (await _api.Transact(put, new DirectCall())).Revision);
        var apply = new ApplyRequest { RequestId = "apply", Objects = { Put("a", "mine-again", "2").Put } };
        await _api.Apply(apply, new DirectCall());
        Assert.Single((await _api.Apply(apply, new DirectCall())).Objects);
        Assert.Equal(3, _store.Current.Revision);
    }

    [Fact]
    public async Task A_claim_that_is_labelled_keeps_its_volume()
    {
        await PutAsync("default");
        var claim = new PersistentVolumeClaim
        {
            Metadata = new ObjectMeta { Name = "data", Namespace = "default", Uid = "data", Annotations = new Dictionary<string, string> { [PersistentVolumeClaim.NodeAnnotation] = "n1" } },
            Spec = new PersistentVolumeClaimSpec
            {
                VolumeName = "pvc-data",
                AccessModes = [AccessMode.ReadWriteOnce],
                Resources = new VolumeResources { Requests = new Dictionary<string, Quantity> { [ResourceNames.Storage] = Quantity.FromBytes(1) } },
            },
        };
        await _store.WriteAsync(new Command("bound", DateTimeOffset.UnixEpoch, "test") { Operations = [new Create(claim)] });
        var labelled = claim with { Metadata = claim.Metadata with { Labels = new Dictionary<string, string> { ["backup"] = "yes" } } };
        await TransactAsync([], new TransactOperation { Put = UnsafeByteOperations.UnsafeWrap(ModelJson.Encode<Resource>(labelled)) });
        var stored = (PersistentVolumeClaim)_store.Current.Find(claim.Key)!; // it was created
        Assert.Equal(("yes", "pvc-data", "n1"), (stored.Metadata.Labels["backup"], stored.Spec.VolumeName, stored.NodeName()));
    }

    [Fact]
    public async Task A_list_comes_in_pages_that_all_show_one_revision_whatever_is_written_meanwhile()
    {
        await PutAsync([.. Enumerable.Range(0, 10).Select(i => $"n{i}")]);
        var request = new ListRequest { Kind = "namespaces", Limit = 4 };
        var names = new List<string>();
        do
        {
            var page = await _api.List(request, new DirectCall());
            Assert.Equal(1, page.Revision);
            Assert.InRange(page.Resources.Count, 1, 4);
            names.AddRange(page.Resources.Select(each => each.Name));
            request.Continue = page.Continue;
            await TransactAsync([], Deletion("n9"), Put("n55"));
            await TransactAsync([], Put("n9"), Deletion("n55"));
        }
        while (request.Continue.Length > 0);
        Assert.Equal(Enumerable.Range(0, 10).Select(i => $"n{i}"), names);
    }

    [Fact]
    public async Task A_list_whose_revision_is_no_longer_kept_has_to_be_started_anew()
    {
        await PutAsync("a", "b");
        var page = await _api.List(new ListRequest { Kind = "ns", Limit = 1 }, new DirectCall());
        for (var i = 0; i < 101; i++) await PutAsync($"other-{i}");
        var refused = await Assert.ThrowsAsync<RpcException>(() => _api.List(new ListRequest { Kind = "ns", Limit = 1, Continue = page.Continue }, new DirectCall()));
        Assert.Equal((StatusCode.OutOfRange, "Revision 1 has been compacted; the oldest that can be read is 2."), (refused.StatusCode, refused.Status.Detail));
    }

    [Fact]
    public async Task A_list_may_be_cut_down_to_a_prefix_of_names()
    {
        await PutAsync("shop-a", "shop-b", "blog");
        var reply = await _api.List(new ListRequest { Kind = "ns", NamePrefix = "shop-" }, new DirectCall());
        Assert.Equal(["shop-a", "shop-b"], reply.Resources.Select(each => each.Name));
    }

    [Fact]
    public async Task A_made_up_continue_token_is_refused()
    {
        var refused = await Assert.ThrowsAsync<RpcException>(() => _api.List(new ListRequest { Kind = "ns", Continue = "rubbish" }, new DirectCall()));
        Assert.Equal(StatusCode.InvalidArgument, refused.StatusCode);
    }

    [Fact]
    public async Task A_serializable_read_needs_no_leader_and_a_linearizable_one_does()
    {
        await PutAsync("a");
        var passable = new TaskCompletionSource();
        (Log.Leader, Log.Gate) = (null, passable.Task); // whoever asks for a barrier waits
        var reply = await _api.List(new ListRequest { Kind = "ns", Consistency = Consistency.Serializable }, new DirectCall());
        Assert.Equal("a", (await _api.Get(new GetRequest { Kind = "ns", Name = "a", Consistency = Consistency.Serializable }, new DirectCall())).Name);
        Assert.Single(reply.Resources);
        passable.SetResult();
        var refused = await Assert.ThrowsAsync<RpcException>(ListAsync);
        Assert.Equal(StatusCode.Unavailable, refused.StatusCode);
    }

    [Fact]
    public async Task An_object_is_read_as_it_was()
    {
        await PutAsync("a");
        await TransactAsync([], Put("a", "changed"));
        await TransactAsync([], Deletion("a"));
        Assert.Equal(1, (await GetAtAsync(1)).Revision);
        Assert.Equal(2, (await GetAtAsync(2)).Revision);
        var gone = await Assert.ThrowsAsync<RpcException>(() => GetAtAsync(3));
        Assert.Equal((StatusCode.NotFound, "namespace/a not found at revision 3"), (gone.StatusCode, gone.Status.Detail));
        Assert.Equal(StatusCode.OutOfRange, (await Assert.ThrowsAsync<RpcException>(() => GetAtAsync(4))).StatusCode);
    }

    [Fact]
    public async Task A_watch_from_a_revision_goes_on_from_there_and_a_quiet_one_hears_how_far_it_has_come()
    {
        await PutAsync("a");
        await PutAsync("b");
        using var stop = new CancellationTokenSource();
        var answers = new Answers<WatchReply>();
        var watching = _api.Watch(new WatchRequest { Kind = "ns", AfterRevision = 1 }, answers, new DirectCall(stop.Token));
        Assert.Equal((WatchReply.Types.Type.Added, "b"), await NextAsync());
        await TransactAsync([], Put("b", "changed"));
        Assert.Equal((WatchReply.Types.Type.Modified, "b"), await NextAsync());
        await TransactAsync([], Deletion("b"));
        Assert.Equal((WatchReply.Types.Type.Deleted, "b"), await NextAsync());
        await stop.CancelAsync();
        await watching;

        async Task<(WatchReply.Types.Type, string)> NextAsync()
        {
            var reply = await answers.NextAsync();
            return (reply.Type, reply.Resource.Name);
        }
    }

    [Fact]
    public async Task A_watch_that_breaks_off_amid_what_was_changed_together_misses_nothing_when_it_goes_on()
    {
        await PutAsync("a");
        await TransactAsync([], Put("b"), Put("c"));
        Assert.Equal(["b 1", "c 2"], await HearAsync(after: 1, count: 2));
        Assert.Equal(["c 2"], (await HearAsync(after: 1, count: 2))[1..]);
        Assert.Equal(StatusCode.OutOfRange, (await Assert.ThrowsAsync<RpcException>(() => HearAsync(after: 3, count: 1))).StatusCode); // as after a restored backup

        async Task<string[]> HearAsync(long after, int count)
        {
            using var stop = new CancellationTokenSource();
            var answers = new Answers<WatchReply>();
            var watching = _api.Watch(new WatchRequest { Kind = "ns", AfterRevision = after }, answers, new DirectCall(stop.Token));
            if (watching.IsFaulted) await watching;
            var heard = new List<string>();
            while (heard.Count < count && await Task.WhenAny(watching, answers.NextAsync()) is Task<WatchReply> next) heard.Add($"{(await next).Resource.Name} {(await next).Revision}");
            await stop.CancelAsync();
            await watching;
            return [.. heard];
        }
    }

    [Fact]
    public async Task A_watch_that_sees_nothing_gets_bookmarks()
    {
        await DisposeAsync();
        await OpenAsync(historyRevisions: 2000); // however late the watcher is, all of it is still there
        using var stop = new CancellationTokenSource();
        var answers = new Answers<WatchReply>();
        var watching = _api.Watch(new WatchRequest { Kind = "pods", AfterRevision = 0 }, answers, new DirectCall(stop.Token));
        Assert.Equal(WatchReply.Types.Type.Bookmark, (await answers.NextAsync()).Type);
        for (var i = 0; i < 1000; i++) await PutAsync(string.Create(CultureInfo.InvariantCulture, $"n{i}"));
        var bookmark = await answers.NextAsync();
        Assert.Equal((WatchReply.Types.Type.Bookmark, null), (bookmark.Type, bookmark.Resource));
        Assert.InRange(bookmark.Revision, 1000, 1000);
        await stop.CancelAsync();
        await watching;
    }

    [Fact]
    public async Task A_watch_from_too_long_ago_is_told_that_it_is_compacted()
    {
        for (var i = 0; i < 102; i++) await PutAsync($"n{i}");
        var refused = await Assert.ThrowsAsync<RpcException>(() => _api.Watch(new WatchRequest { Kind = "ns", AfterRevision = 1 }, new Answers<WatchReply>(), new DirectCall()));
        Assert.Equal((StatusCode.OutOfRange, "The changes after revision 1 have been compacted; the oldest retained is revision 3."), (refused.StatusCode, refused.Status.Detail));
    }

    [Fact]
    public async Task History_says_who_changed_what_and_diff_what_that_came_to()
    {
        await PutAsync("a", "b");
        await TransactAsync([], Put("a", "changed"));
        await TransactAsync([], Deletion("b"), Put("c"));
        var history = await _api.History(new HistoryRequest { Kind = "ns" }, new DirectCall());
        Assert.Equal(["1 +a", "1 +b", "2 ~a", "3 -b", "3 +c"], history.Entries.Select(Text));
        Assert.All(history.Entries, entry => Assert.Equal("user", entry.Author));
        Assert.Equal(["3 -b", "3 +c"], (await _api.History(new HistoryRequest { Kind = "ns", Limit = 2 }, new DirectCall())).Entries.Select(Text));

        var diff = await _api.Diff(new DiffRequest { From = new Moment { Revision = 1 } }, new DirectCall());
        Assert.Equal(["2 ~a", "3 -b", "3 +c"], diff.Objects.Select(Text));
        Assert.Equal((1L, 3L), (diff.FromRevision, diff.ToRevision));
    }

    [Fact]
    public async Task A_diff_names_the_write_that_created_an_object_and_not_a_later_one()
    {
        await PutAsync("a");
        await PutAsync("b");
        await TransactAsync([], Put("b", "changed"));

        var diff = await _api.Diff(new DiffRequest { From = new Moment { Revision = 1 } }, new DirectCall());

        Assert.Equal(["2 +b"], diff.Objects.Select(Text));
    }

    static string Text(HistoryEntry entry) => $"{entry.Revision} {(entry.Before is null ? '+' : entry.After is null ? '-' : '~')}{(entry.After ?? entry.Before)!.Name}";

    Task<ResourceMessage> GetAtAsync(long revision) => _api.Get(new GetRequest { Kind = "ns", Name = "a", At = new Moment { Revision = revision } }, new DirectCall());

    Task<ListReply> ListAsync() => _api.List(new ListRequest { Kind = "ns" }, new DirectCall());

    async Task<long> RevisionOfAsync(string name) => (await _api.Get(new GetRequest { Kind = "ns", Name = name }, new DirectCall())).Revision;

    Task<TransactReply> PutAsync(params string[] names) => TransactAsync([], [.. names.Select(name => Put(name))]);

    Task<TransactReply> TransactAsync(Comparison[] compare, params TransactOperation[] operations) =>
        _api.Transact(new TransactRequest { Compare = { compare }, Operations = { operations } }, new DirectCall());

    static TransactOperation Put(string name, string label = "first", string? version = null) => new()
    {
        Put = UnsafeByteOperations.UnsafeWrap(ModelJson.Encode<Resource>(new Namespace { Metadata = new ObjectMeta { Name = name, ResourceVersion = version, Labels = new Dictionary<string, string> { ["label"] = label } } })),
    };

    static TransactOperation Deletion(string name) => new() { Delete = new ObjectName { Kind = "ns", Name = name } };

    static Comparison Compare(string name, long revision) => new() { Kind = "ns", Name = name, Revision = revision };
}
