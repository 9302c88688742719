using System.Text;
using System.Text.Json.Nodes;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.ControlPlane.Alerts;
using Orchestrator.Diagnosis;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Testing;
using static Orchestrator.ControlPlane.Tests.Alerts.AlertObjects;

namespace Orchestrator.ControlPlane.Tests.Alerts;

/// <summary>The API, a leader's evaluations and real HTTP requests, on a store in memory and a fake clock.</summary>
public sealed partial class AlertDeliveryTests : IAsyncLifetime, IDisposable
{
    readonly FakeTimeProvider _clock = new(Now);
    readonly WarningLog _log = new();
    HttpRecorder _http = null!; // these are set before each test
    ClusterStore _store = null!;
    AlertingService _api = null!;
    AlertEvaluator _leader = null!;

    public async Task InitializeAsync()
    {
        _http = HttpRecorder.OnLoopback();
        _store = await ScriptedLog.OpenStoreAsync(100);
        _api = new(_store, DirectCall.PipelineOver(_store), null!, new("s1", new("https://s1")), _clock);
        await WriteAsync(
            new Create(Read("{apiVersion: v1, kind: Namespace, metadata: {name: kube-system}}")),
            new Create(Read("{apiVersion: v1, kind: Namespace, metadata: {name: shop}}"))
        );
        ChangeLeader();
    }

    public void Dispose() => _log.Dispose();

    public async Task DisposeAsync()
    {
        await _http.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task An_alert_has_its_cause_and_change_but_no_values_and_costs_four_writes()
    {
        await AddAsync("json");
        await CrashAsync();
        await WriteAsync(
            new Update(Workload("web", container: "image: 'web:2', env: [{name: PASSWORD, value: hunter2}]"))
        );
        var before = _store.Current.Revision;

        await RunAsync(60);
        ChangeLeader();
        await RunAsync(600);
        await WriteAsync(new Delete(PodOf("web", "n1", "").Key, GraceSeconds: 0));
        await RunAsync(60);

        var sent = Bodies("json").Select(each => JsonNode.Parse(each)!).ToList();
        Assert.Equal(["firing", "resolved"], sent.Select(each => (string?)each["status"]));
        Assert.Single(sent.DistinctBy(each => (string?)each["id"]));
        Assert.Contains("keeps crashing: exit code 3", (string?)sent[0]["annotations"]!["cause"]);
        Assert.Matches(
            "(?s)by alice.*PASSWORD.*image: i -> web:2.*orch rollback",
            (string?)sent[0]["annotations"]!["change"]
        );
        Assert.DoesNotMatch("hunter2|own-output", Bodies("json")[0]);
        Assert.Equal(before + 1 + 4, _store.Current.Revision);
    }

    [Fact]
    public async Task A_changed_Secret_is_named_without_its_values()
    {
        await AddAsync("json");
        await CrashAsync("image: i, envFrom: [{secretRef: {name: db}}]");
        await WriteAsync(new Create(Manifest("v1", "Secret", "name: db, namespace: shop", "data: {key: b2xkb2xk}")));
        await WriteAsync(new Update(Manifest("v1", "Secret", "name: db, namespace: shop", "data: {key: bmV3bmV3}")));

        await RunAsync(30);

        Assert.Matches("secret/db by alice.*data.key", Assert.Single(Bodies("json")));
        Assert.DoesNotMatch("b2xk|bmV3|oldold|newnew", Bodies("json")[0]);
    }

    [Fact]
    public async Task Alertmanager_gets_a_firing_alert_again_each_minute_with_a_later_end()
    {
        await AddAsync("alertmanager");
        await CrashAsync();

        await RunAsync(150);

        var posts = _http
            .Requests.Where(each => each.Path.EndsWith("/api/v2/alerts", StringComparison.Ordinal))
            .Select(each => Assert.Single(JsonNode.Parse(each.Body)!.AsArray())!)
            .ToList();
        Assert.Equal(3, posts.DistinctBy(each => $"{each["endsAt"]}").Count());
        Assert.Single(posts.DistinctBy(each => $"{each["labels"]}{each["startsAt"]}"));
    }

    [Theory]
    [InlineData(500)]
    [InlineData(307)]
    public async Task A_failing_receiver_is_a_problem_stops_the_heartbeat_and_catches_up(int status)
    {
        await AddAsync("json");
        await AddAsync("heartbeat");
        await CrashAsync();
        _http.StatusOf = path => path.Contains("json") ? status : 200;

        await RunAsync(300);

        Assert.Single(Bodies("heartbeat"));
        Assert.InRange(Bodies("json").Count, 5, 10);
        Assert.Contains($"HTTP {status}", Assert.Single(Checks()).Summary);
        var test = await Assert.ThrowsAsync<RpcException>(() =>
            _api.TestReceiver(new() { Name = "json" }, new DirectCall())
        );
        var records = string.Concat(_store.Current.Records("alert-").Select(each => each.Data));
        Assert.DoesNotMatch(
            "t0ken|127.0.0.1",
            $"{test} {string.Concat(_log.Messages)} {records} {await _api.List(new(), new DirectCall())}"
        );

        _http.StatusOf = _ => 200;
        _http.Requests.Clear();
        await RunAsync(120);
        Assert.Single(Bodies("json"), each => each.Contains(AlertNames.WorkloadUnhealthy));
        Assert.NotEmpty(Bodies("heartbeat"));
        Assert.Empty(Checks());
    }

    [Fact]
    public async Task An_alert_that_cannot_be_saved_is_still_sent_once_and_the_heartbeat_stops()
    {
        await AddAsync("json");
        await AddAsync("heartbeat");
        await CrashAsync();
        _leader = new(_store, new() { LeaderEpoch = 99 }, new(_store, null!), _clock, _log);

        await RunAsync(300);

        Assert.Single(Bodies("json"));
        Assert.Empty(Bodies("heartbeat"));
    }

    [Fact]
    public async Task Hostile_text_stays_text_and_fits()
    {
        await AddAsync("slack");
        await AddAsync("ntfy");
        var text = $"``` <!channel> @all &\r\nX-Click: x\u001b{new string('\u20ac', 9000)}";

        await RunAsync(30, new Finding(new("Thing", "shop", "<a>"), text));

        var slack = (string)JsonNode.Parse(Assert.Single(Bodies("slack")))!["text"]!;
        Assert.Matches("^FIRING: ObjectUnhealthy\n```\n[^`<>]*\n```$", slack);
        Assert.Contains("&lt;!channel&gt; @\u200ball &amp;", slack);
        var ntfy = Assert.Single(_http.Requests, each => each.Path.Contains("ntfy"));
        Assert.Equal("FIRING: ObjectUnhealthy", ntfy.Headers["X-Title"]);
        Assert.Equal($"Basic {Convert.ToBase64String("me:p@ss"u8)}", ntfy.Headers["Authorization"]);
        Assert.Contains(@"& X-Click: x\x1b", ntfy.Body);
        Assert.InRange(Encoding.UTF8.GetByteCount(ntfy.Body), 1, 4096);
    }

    [Fact]
    public async Task A_rollback_keeps_a_receiver_and_an_edited_Secret_does_not_redirect_it()
    {
        var before = _store.Current.Revision;
        await AddAsync("json");
        await DirectCall
            .ApiOver(_store)
            .Rollback(
                new()
                {
                    Namespace = "kube-system",
                    To = new() { Revision = before },
                },
                new DirectCall()
            );
        await _api.TestReceiver(new() { Name = "json" }, new DirectCall());

        var secret = (Secret)_store.Current.Find(ReceiverSecret.KeyOf("json"))!;
        var other = Convert.ToBase64String(Encoding.UTF8.GetBytes($"http://{_http.Address}/other"));
        await WriteAsync(
            new Update(secret with { Data = new Dictionary<string, string>(secret.Data) { ["url"] = other } })
        );
        await RunAsync(60);

        Assert.Single(_http.Requests);
        Assert.Contains("was changed or deleted", Assert.Single(Checks()).Summary);
        await _api.RemoveReceiver(new() { Name = "json" }, new DirectCall());
        await RunAsync(5);
        Assert.False(AlertRecords.InUse(_store.Current));
        Assert.Null(_store.Current.Find(secret.Key));
    }

    [Theory]
    [InlineData("a", "ftp://host.invalid/t0ken", "")]
    [InlineData("a", "/t0ken", "")]
    [InlineData("a", "https://host.invalid/t0ken\nsecond", "")]
    [InlineData("a", "https://t0ken.invalid/", "ntfy")]
    [InlineData("a", "https://host.invalid/t0ken", "mail")]
    [InlineData("https://host.invalid/t0ken", "https://host.invalid/", "")]
    public async Task An_invalid_receiver_is_rejected_without_repeating_its_URL(string name, string url, string format)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(() =>
            _api.AddReceiver(
                new()
                {
                    Name = name,
                    Url = url,
                    Format = format,
                },
                new DirectCall()
            )
        );

        Assert.Equal(StatusCode.InvalidArgument, failure.StatusCode);
        Assert.DoesNotContain("t0ken", failure.Message);
    }

    [Fact]
    public async Task A_restored_Service_is_a_problem_while_its_pods_start_and_a_new_one_is_not()
    {
        var service = ServiceOf("web");
        await WriteAsync(new Create(service));
        Contracts.RollbackRequest request = new()
        {
            Namespace = "shop",
            To = new() { Revision = _store.Current.Revision },
        };
        Assert.True(Explain()?.InProgress);

        await WriteAsync(new Delete(service.Key));
        await DirectCall.ApiOver(_store, _clock).Rollback(request, new DirectCall());

        Assert.False(Explain()?.InProgress);
        Assert.True(ApiServer.Rollbacks.Rollback.SaysTheSame(service with { Metadata = Stored().Metadata }, service));

        Model.Meta.Resource Stored() => _store.Current.Find(service.Key)!;

        Finding? Explain() =>
            new Diagnoser(new([Stored(), Workload("web"), PodOf("web", "n1", "", age: 1)]), Now).Explain(Stored());
    }

    void ChangeLeader() => _leader = new(_store, null, new(_store, null!), _clock, _log);

    List<string> Bodies(string format) =>
        [.. _http.Requests.Where(each => each.Path.Contains(format)).Select(each => each.Body)];

    IEnumerable<Finding> Checks() => ServerChecks.Of(_store.Current, new(), [], _clock.GetUtcNow());

    async Task AddAsync(string format) =>
        await _api.AddReceiver(
            new()
            {
                Name = format,
                Format = format,
                Url = $"http://me:p%40ss@{_http.Address}/{format}/t0ken",
            },
            new DirectCall()
        );

    Task CrashAsync(string container = "image: i") =>
        WriteAsync(new Create(Workload("web", container: container)), new Create(PodOf("web", "n1", Crashing)));

    async Task WriteAsync(params Operation[] operations) =>
        Assert.IsType<Applied>(
            await _store.WriteAsync(new($"{Guid.NewGuid():N}", _clock.GetUtcNow(), "alice") { Operations = operations })
        );

    async Task RunAsync(int seconds, params Finding[] findings)
    {
        for (var i = 0; i < seconds; i += 5, _clock.Advance(TimeSpan.FromSeconds(5)))
            await _leader.EvaluateAsync([.. Checks(), .. findings], new([]), default);
    }
}
