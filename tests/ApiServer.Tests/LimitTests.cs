using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rest;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Samples;

namespace Orchestrator.ApiServer.Tests;

/// <summary>Who may ask, and how much.</summary>
public sealed class LimitTests
{
    [Theory]
    [InlineData(null, 401)]
    [InlineData("agent", 403)]
    [InlineData("server", 403)]
    [InlineData("ingress", 403)]
    public async Task Only_users_reach_any_resource_with_any_verb(string? purpose, int code)
    {
        await using var server = await TestApiServer.StartAsync();
        using var client = server.ClientAs(purpose);
        foreach (
            var (method, path) in server
                .Pipeline.Registry.All.SelectMany(RequestsOf)
                .Append(("GET", "/apis"))
                .Append(("GET", "/openapi/v2"))
        )
            Assert.Equal((method, path, code), (method, path, (await client.SendAsync(method, path)).Code));
        Assert.Equal("34", (await client.GetAsync("/version")).At("minor"));
    }

    [Fact]
    public async Task A_flood_of_gRPC_calls_waits_in_its_own_queue_and_none_is_rejected()
    {
        const int Calls = 1000;
        using var flow = new FlowControl();
        var (http, stuck, entered) = (
            new Microsoft.AspNetCore.Http.DefaultHttpContext(),
            new TaskCompletionSource(),
            0
        );
        var flood = Task.WhenAll(
            Enumerable.Range(0, Calls).Select(_ => flow.QueueAsync(http, new("flooder", []), ServeAsync))
        );

        await flow.QueueAsync(http, new("other", []), () => Task.CompletedTask);
        Assert.Equal(FlowControl.ClientInFlight, entered);
        stuck.SetResult();
        await flood;
        Assert.Equal(Calls, entered);

        Task ServeAsync()
        {
            Interlocked.Increment(ref entered);
            return stuck.Task;
        }
    }

    [Fact]
    public async Task An_impersonated_user_has_only_their_own_rights()
    {
        await using var server = await TestApiServer.StartAsync();
        using var client = server.ClientAs("user");
        client.Http.DefaultRequestHeaders.Add("Impersonate-User", "viewer");
        Assert.Equal((403, "Forbidden"), (await client.SendAsync("POST", ConfigMaps, ConfigMap("a"))).Failure);
    }

    [Fact]
    public async Task Oversized_input_is_rejected_and_nothing_is_written()
    {
        await using var server = await TestApiServer.StartAsync();
        const string Revisions = "/apis/apps/v1/namespaces/default/controllerrevisions";
        await server.Api.PostAsync(Revisions, """{"metadata":{"name":"r"},"revision":1,"data":{}}""");
        var revision = server.Store.Current.Revision;
        var operations =
            $"[{string.Join(',', Enumerable.Repeat("""{"op":"test","path":"/revision","value":1}""", 10_001))}]";
        var deeper = $$"""
            [{"op":"add","path":"/data/a","value":{{Nested(40)}} },
             {"op":"add","path":"/data{{string.Concat(Enumerable.Repeat("/a", 40))}}","value":{{Nested(40)}} }]
            """;

        Assert.Equal(
            413,
            (await server.Api.SendAsync("POST", ConfigMaps, ConfigMap("a", new string('x', RequestBody.MaxBytes)))).Code
        );
        Assert.Equal(400, (await server.Api.SendAsync("POST", ConfigMaps, Nested(10_000))).Code);
        Assert.Equal(
            400,
            (await server.Api.SendAsync("POST", ConfigMaps, new string('[', 10_000), "application/yaml")).Code
        );
        Assert.Equal(
            413,
            (await server.Api.SendAsync("PATCH", $"{Revisions}/r", operations, ApiClient.JsonPatch)).Code
        );
        Assert.InRange(
            (await server.Api.SendAsync("PATCH", $"{Revisions}/r", deeper, ApiClient.JsonPatch)).Code,
            400,
            422
        );
        Assert.Equal(revision, server.Store.Current.Revision);

        static string Nested(int depth) =>
            $"{string.Concat(Enumerable.Repeat("""{"a":""", depth))}1{new string('}', depth)}";
    }

    [Fact]
    public async Task A_client_that_floods_is_told_to_wait_and_others_are_served()
    {
        var stuck = new StuckHandler();
        await using var server = await TestApiServer.StartAsync(configure: services =>
            services.Insert(0, ServiceDescriptor.Singleton<IRestHandler>(stuck))
        );
        using var flooding = server.ClientAs("user", "flood");
        var requests = Enumerable
            .Range(0, FlowControl.ClientInFlight + FlowControl.ClientQueued + 1)
            .Select(_ => flooding.SendAsync("GET", "/api/v1/secrets"))
            .ToList();

        Assert.Equal((429, "TooManyRequests"), (await await Task.WhenAny(requests)).Failure);
        Assert.Equal("a", (await server.Api.PostAsync(ConfigMaps, ConfigMap("a"))).At("metadata.name"));
        Assert.Equal(FlowControl.ClientInFlight, stuck.Entered);
        stuck.Released.SetResult();
        await Task.WhenAll(requests);
    }

    [Fact]
    public async Task A_watcher_that_stops_reading_delays_no_writer_and_no_other_watcher()
    {
        await using var server = await TestApiServer.StartAsync();
        using var stalled = await server.Api.WatchAsync($"{ConfigMaps}?watch=true");
        using var reading = await server.Api.WatchAsync($"{ConfigMaps}?watch=true");
        for (var i = 0; i < 30; i++) // more than the buffers of a connection hold
        {
            await server.Api.PostAsync(ConfigMaps, ConfigMap($"c{i}", new string('x', 500_000)));
            Assert.Equal($"c{i}", (await reading.NextAsync()).Object.At("metadata.name"));
        }
    }

    [Fact]
    public async Task One_watch_too_many_is_rejected_until_another_ends()
    {
        await using var server = await TestApiServer.StartAsync();
        var taken = Enumerable
            .Range(1, WatchSlots.Limit - 1)
            .Select(each => server.Pipeline.Watches.Take($"user-{each % 2}"))
            .ToList();
        using (await server.Api.WatchAsync($"{ConfigMaps}?watch=true"))
            Assert.Equal(429, (await server.Api.SendAsync("GET", $"{ConfigMaps}?watch=true")).Code);
        await Eventually.HoldsAsync(
            async () => (await server.Api.SendAsync("GET", $"{ConfigMaps}?watch=true&timeoutSeconds=1")).Code == 200,
            "a free watch slot"
        );
        taken.ForEach(slot => slot.Dispose());
    }

    static IEnumerable<(string Method, string Path)> RequestsOf(ResourceDefinition kind)
    {
        var collection =
            $"{(kind.Group.Length == 0 ? "/api" : "/apis")}/{kind.ApiVersion}{(kind.Namespaced ? "/namespaces/default" : "")}/{kind.Plural}";
        var own = kind.Verbs.Select(verb =>
            (verb, verb is "get" or "update" or "patch" or "delete" ? $"{collection}/a" : collection)
        );
        var below = kind.Subresources.SelectMany(each =>
            each.Verbs.Select(verb => (verb, $"{collection}/a/{each.Name}"))
        );
        return own.Concat(below)
            .Select(each =>
                each switch
                {
                    ("watch", var path) => ("GET", $"{path}?watch=true"),
                    ("get" or "list", var path) => ("GET", path),
                    ("create", var path) => ("POST", path),
                    ("update", var path) => ("PUT", path),
                    ("patch", var path) => ("PATCH", path),
                    (_, var path) => ("DELETE", path),
                }
            );
    }

    sealed class StuckHandler : IRestHandler
    {
        int _entered;

        public int Entered => _entered;

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool Handles(RestRequest request) => request.Kind.Plural == "secrets";

        public Task HandleAsync(RestRequest request)
        {
            Interlocked.Increment(ref _entered);
            return Released.Task;
        }
    }
}
