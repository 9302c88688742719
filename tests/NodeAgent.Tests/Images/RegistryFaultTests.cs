using Microsoft.AspNetCore.Http;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Oci;
using Orchestrator.Oci.Client;

namespace Orchestrator.NodeAgent.Tests.Images;

/// <summary>Pulls from registries that stall, break connections or limit their rate.</summary>
public sealed class RegistryFaultTests : IDisposable
{
    readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("/manifests/")]
    [InlineData("/blobs/")]
    public async Task A_body_that_never_follows_its_headers_fails_the_pull(string stalled)
    {
        await using var registry = await StartAsync();
        registry.Intercept = async (context, _) =>
        {
            if (!IsGet(context, stalled))
                return false;
            await context.Response.Body.FlushAsync();
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
            return true;
        };
        // Only the stalled request may time out.
        using var images = Store(limits: new() { StallTimeout = TimeSpan.FromMilliseconds(300), Tries = 1 });

        var e = await Assert.ThrowsAsync<ImageException>(() => PullAsync(images, registry));

        Assert.Equal(ImageFault.Unreachable, e.Fault);
        Assert.Contains("no data arrived", e.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_link_that_always_breaks_midway_still_delivers_the_layer(bool supportsRanges)
    {
        const int Step = 20_000;
        var content = new byte[10 * Step];
        new Random(1).NextBytes(content);
        await using var registry = await StartAsync(new ImageBuilder().Layer(tar => tar.File("data", content)));
        var responses = 0;
        registry.Intercept = async (context, blob) =>
        {
            if (blob is not { Length: > Step })
                return false;
            var from = supportsRanges ? (int)(context.Request.GetTypedHeaders().Range?.Ranges.Single().From ?? 0) : 0;
            var to = Math.Min(blob.Length, supportsRanges ? from + Step : Interlocked.Increment(ref responses) * Step);
            if (from > 0)
            {
                context.Response.StatusCode = 206;
                context.Response.Headers.ContentRange = $"bytes {from}-{blob.Length - 1}/{blob.Length}";
            }

            // Kestrel closes the connection when a response is shorter than its length.
            context.Response.ContentLength = blob.Length - from;
            await context.Response.Body.WriteAsync(blob.AsMemory(from..to));
            return true;
        };
        using var images = Store();

        var image = await PullAsync(images, registry);

        Assert.Equal(content, File.ReadAllBytes(Path.Combine(image.Layers[0], "data")));
    }

    [Fact]
    public async Task An_unchanged_tag_needs_no_request_that_a_rate_limit_counts()
    {
        await using var registry = await StartAsync();
        using var images = Store();
        await PullAsync(images, registry);
        registry.Intercept = (context, _) => RefuseAsync(context, IsGet(context, "/"), "21600");
        registry.Requests.Clear();

        await PullAsync(images, registry);

        Assert.Equal(["HEAD /v2/web/manifests/1"], registry.Requests);
    }

    [Fact]
    public async Task A_short_Retry_After_is_waited_for_and_a_long_one_stops_requests()
    {
        await using var registry = await StartAsync();
        using var images = Store();
        var refusals = 0;
        registry.Intercept = (context, _) => RefuseAsync(context, IsGet(context, "/blobs/") && refusals++ < 2, "0");
        await PullAsync(images, registry);

        registry.Intercept = (context, _) => RefuseAsync(context, true, "600");
        var first = await Assert.ThrowsAsync<ImageException>(() => PullAsync(images, registry));
        registry.Requests.Clear();
        var second = await Assert.ThrowsAsync<ImageException>(() => PullAsync(images, registry));

        Assert.Contains("429", first.Message, StringComparison.Ordinal);
        Assert.Contains("Retry-After", second.Message, StringComparison.Ordinal);
        Assert.Empty(registry.Requests);
    }

    [Fact]
    public async Task A_registry_without_HEAD_is_asked_with_GET()
    {
        await using var registry = await StartAsync();
        registry.Intercept = (context, _) =>
        {
            if (context.Request.Method == "HEAD")
                context.Response.StatusCode = 405;
            return Task.FromResult(context.Request.Method == "HEAD");
        };
        using var images = Store();

        Assert.Single((await PullAsync(images, registry)).Layers);
    }

    [Fact]
    public async Task Mirrors_are_tried_in_order_and_never_see_the_login_of_the_registry()
    {
        await using var origin = await StartAsync();
        await using var empty = await TestRegistry.StartAsync();
        await using var mirror = await StartAsync();
        empty.Authentication = "Basic";
        File.WriteAllText(
            _directory["auth"],
            $$"""{"auths": {"{{origin.Host}}": {"username": "user", "password": "pass"} } }"""
        );
        using var images = Store(
            new RegistryOptions
            {
                AuthFile = _directory["auth"],
                Mirrors =
                [
                    RegistryMirror.Parse($"*=http://{empty.Host}"),
                    RegistryMirror.Parse($"other.example=http://{origin.Host}"),
                    RegistryMirror.Parse($"{origin.Host}=http://{mirror.Host}/v2/proxy/"),
                ],
            }
        );

        await PullAsync(images, origin);

        Assert.Equal(2, empty.Requests.Count); // HEAD and GET, neither repeated with a password
        Assert.Contains($"HEAD /v2/proxy/web/manifests/1?ns={Uri.EscapeDataString(origin.Host)}", mirror.Requests);
        Assert.Empty(origin.Requests);

        mirror.Intercept = (context, _) => RefuseAsync(context, true, "600");
        await PullAsync(images, origin);
        Assert.NotEmpty(origin.Requests);
    }

    static bool IsGet(HttpContext context, string part) =>
        context.Request.Method == "GET" && context.Request.Path.ToString().Contains(part, StringComparison.Ordinal);

    static Task<bool> RefuseAsync(HttpContext context, bool refuses, string retryAfter)
    {
        if (refuses)
            (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (429, retryAfter);
        return Task.FromResult(refuses);
    }

    static async Task<TestRegistry> StartAsync(ImageBuilder? image = null)
    {
        var registry = await TestRegistry.StartAsync();
        registry.Put("1", image ?? new ImageBuilder().Layer(tar => tar.File("greeting", "hello")));
        return registry;
    }

    static Task<LocalImage> PullAsync(ImageStore images, TestRegistry registry) =>
        images.EnsureAsync($"{registry.Host}/web:1", ImagePullPolicy.Always, default);

    ImageStore Store(RegistryOptions? options = null, ImageLimits? limits = null) =>
        new("n1", _directory["images"], options ?? new RegistryOptions(), limits ?? new ImageLimits());
}
