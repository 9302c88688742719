using System.IO.Compression;
using System.Text;
using Orchestrator.Model.Services.Nginx;
using Orchestrator.Testing;
using static Orchestrator.Ingress.Tests.Nginx.ManifestSite;

namespace Orchestrator.Ingress.Tests.Nginx;

/// <summary>ingress-nginx's annotations that change requests and responses.</summary>
public sealed class BehaviourTests
{
    [Theory]
    [InlineData("/a?b", "301 https://new.example/a?b", "permanent-redirect=https://new.example$request_uri")]
    [InlineData(
        "/a",
        "308 https://new.example",
        "permanent-redirect=https://new.example",
        "permanent-redirect-code=308"
    )]
    [InlineData("/a", "302 https://new.example", "temporal-redirect=https://new.example")]
    [InlineData("/a", "307 /b", "temporal-redirect=/b", "temporal-redirect-code=307", "permanent-redirect=/c")]
    [InlineData("/", "302 http://app.example/app", "app-root=/app")]
    [InlineData("/a", "web /a", "app-root=/app")]
    [InlineData("/a?b", "308 https://app.example/a?b", "force-ssl-redirect=true")]
    [InlineData("/a", "web /a", "ssl-redirect=true")] // there is no certificate
    [InlineData("http://www.app.example/a?b", "308 http://app.example/a?b", "from-to-www-redirect=true")]
    [InlineData("http://b.example/a", "web /a", "server-alias=a.example, b.example")]
    [InlineData("http://b.example/a", "403", "server-alias=b.example", "denylist-source-range=127.0.0.1")]
    public async Task A_request_is_redirected_or_served_under_another_name(
        string request,
        string expected,
        params string[] annotations
    )
    {
        await using var site = await StartAsync(Web(annotations));

        await site.ExpectAsync((request, expected));
        Assert.Empty(site.Warnings);
    }

    [Fact]
    public async Task The_upstream_host_and_prefix_are_set()
    {
        await using var site = await StartAsync(
            Web("upstream-vhost=$service_name.$namespace.svc", "x-forwarded-prefix=/shop")
        );

        var reply = await site.SendAsync("/", "X-Forwarded-Prefix: /forged");

        Assert.Equal(
            ("web.default.svc", Host, "/shop"),
            (reply.Seen("Host"), reply.Seen("X-Forwarded-Host"), reply.Seen("X-Forwarded-Prefix"))
        );
    }

    [Fact]
    public async Task CORS_answers_preflights_before_authentication_and_only_for_its_origins()
    {
        await using var site = await StartAsync(Web("enable-cors=true"));
        var open = await site.SendAsync("/", "Origin: https://any.example");
        Assert.Equal(
            ("web /", "*", "true", "1728000"),
            (
                open.Short,
                open["Access-Control-Allow-Origin"],
                open["Access-Control-Allow-Credentials"],
                open["Access-Control-Max-Age"]
            )
        );

        await site.ApplyAsync(
            SecretOf("users", ("auth", "ann:{PLAIN}secret")),
            Web([
                .. "auth-type=basic auth-secret=users enable-cors=true cors-allow-origin=https://a.example,https://*.b.example".Split(
                    ' '
                ),
                .. "cors-allow-methods=PUT cors-allow-headers=X-A cors-expose-headers=X-B cors-allow-credentials=false cors-max-age=60".Split(
                    ' '
                ),
            ])
        );
        var preflight = await site.SendAsync("OPTIONS /", "Origin: https://x.b.example");
        Assert.Equal(
            "204 https://x.b.example PUT X-A X-B  60",
            $"{preflight.Status} {string.Join(' ', "Allow-Origin Allow-Methods Allow-Headers Expose-Headers Allow-Credentials Max-Age".Split(' ').Select(name => preflight["Access-Control-" + name]))}"
        );
        var refused = await site.SendAsync("/", "Origin: https://a.example");
        Assert.Equal(
            (401, "https://a.example", "Origin"),
            (refused.Status, refused["Access-Control-Allow-Origin"], refused["Vary"])
        );
        foreach (
            var origin in (string[])
                [
                    "https://b.example",
                    "https://x.y.b.example",
                    "http://a.example",
                    "https://a.example.evil",
                    "https://evil/.b.example",
                ]
        )
            Assert.Equal("", (await site.SendAsync("OPTIONS /", $"Origin: {origin}"))["Access-Control-Allow-Origin"]);
    }

    [Theory]
    [InlineData("next", "", "canary-weight=100")]
    [InlineData("next", "", "canary-weight=7", "canary-weight-total=7")]
    [InlineData("web", "", "canary-weight=0")]
    [InlineData("next", "X-Try: always", "canary-by-header=X-Try")]
    [InlineData("web", "X-Try: never", "canary-by-header=X-Try", "canary-weight=100")]
    [InlineData("next", "X-Try: other", "canary-by-header=X-Try", "canary-weight=100")]
    [InlineData("next", "X-Try: yes", "canary-by-header=X-Try", "canary-by-header-value=yes")]
    [InlineData("web", "X-Try: always", "canary-by-header=X-Try", "canary-by-header-value=yes")]
    [InlineData("next", "X-Try: eu-3", "canary-by-header=X-Try", "canary-by-header-pattern=^eu-[0-9]")]
    [InlineData("next", "Cookie: try=always", "canary-by-cookie=try")]
    [InlineData("web", "Cookie: try=never", "canary-by-cookie=try", "canary-weight=100")]
    [InlineData("web", "", "canary-weight=100", "whitelist-source-range=192.0.2.1")]
    public async Task A_canary_gets_requests_by_header_then_cookie_then_weight(
        string expected,
        string header,
        params string[] annotations
    )
    {
        await using var site = await StartAsync(IngressOf("next", ["/"], ["canary=true", .. annotations]), Web());

        Assert.Equal($"{expected} /", (await site.SendAsync("/", header.Length > 0 ? [header] : [])).Short);
    }

    [Fact]
    public async Task A_canary_is_behind_the_main_Ingresss_rules_and_of_its_namespace()
    {
        string[] all = ["canary=true", "canary-weight=100"];
        await using var site = await StartAsync(Web("denylist-source-range=127.0.0.1"), IngressOf("next", ["/"], all));
        await site.ExpectAsync(("/", "403"));

        await site.ApplyAsync(Web(), IngressOf("next", ["/"], all, home: "other"));
        await site.ExpectAsync(("/", "web /"));
        Assert.Contains("no main Ingress", site.StatusOf("next"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cookie_or_a_hash_keeps_a_client_with_its_pod_also_beside_a_canary()
    {
        await using Pod one = await EchoAsync("one"),
            two = await EchoAsync("two");
        await using var site = await StartAsync(ServiceOf("web"));
        site.Pods["web"] = [one.Address, two.Address];
        await site.ApplyAsync(
            Web(
                "affinity=cookie session-cookie-name=route session-cookie-path=/p session-cookie-domain=example session-cookie-max-age=60 session-cookie-expires=60 session-cookie-samesite=Strict session-cookie-secure=true".Split(
                    ' '
                )
            ),
            IngressOf("next", ["/"], ["canary=true", "canary-weight=50"])
        );
        Assert.Matches(
            "^route=[0-9a-f]+; expires=[^;]+; max-age=60; domain=example; path=/p; secure; samesite=strict; httponly$",
            (await site.SendAsync("/"))["Set-Cookie"]
        );
        for (var client = 0; client < 6; client++)
        {
            var first = await site.SendAsync("/");
            for (var i = 0; i < 4; i++)
                Assert.Equal(
                    first.Short,
                    (await site.SendAsync("/", "Cookie: " + first["Set-Cookie"].Split(';')[0])).Short
                );
        }

        await site.ApplyAsync(Web("upstream-hash-by=$arg_user"));
        HashSet<string> pods = [];
        for (var user = 0; user < 40; user++)
        {
            var pod = (await site.SendAsync($"/a?user={user}")).Short[..3];
            Assert.Equal(pod, (await site.SendAsync($"/b?user={user}")).Short[..3]);
            pods.Add(pod);
        }

        Assert.Equal(2, pods.Count);
    }

    [Theory]
    [InlineData("proxy-read-timeout=1")]
    [InlineData("proxy-send-timeout=1", "proxy-connect-timeout=30")]
    public async Task A_silent_pod_times_out(params string[] annotations)
    {
        await using RawPod silent = new(_ => "");
        await using var site = await StartAsync(ServiceOf("web"));
        site.Pods["web"] = [silent.Address];
        await site.ApplyAsync(Web(annotations));

        await site.ExpectAsync(("/", "504"));
    }

    [Fact]
    public async Task The_default_backend_annotation_serves_while_there_is_no_pod()
    {
        await using var site = await StartAsync(ServiceOf("sorry"), Web("default-backend=sorry"));
        await site.ExpectAsync(("/", "web /"));
        site.Pods["web"] = [];
        await site.ApplyAsync(ServiceOf("sorry"), Web("default-backend=sorry"));
        await site.ExpectAsync(("/", "sorry /"));
    }

    [Fact]
    public async Task Text_is_compressed_where_the_route_and_the_client_ask_for_it()
    {
        await using var site = await StartAsync(
            Web("ingress.orchestrator/compression=true"),
            IngressOf("plain", ["/plain"], [])
        );

        var reply = await site.SendAsync("/", "Accept-Encoding: gzip");

        using StreamReader text = new(
            new GZipStream(new MemoryStream(Encoding.Latin1.GetBytes(reply.Body)), CompressionMode.Decompress)
        );
        Assert.Equal(
            ("gzip", "Accept-Encoding", "web /"),
            (reply["Content-Encoding"], reply["Vary"], await text.ReadLineAsync())
        );
        Assert.Equal("br", (await site.SendAsync("/", "Accept-Encoding: gzip, br"))["Content-Encoding"]);
        Assert.Equal("web /", (await site.SendAsync("/")).Short);
        Assert.Equal("plain /plain", (await site.SendAsync("/plain", "Accept-Encoding: gzip")).Short);
    }

    [Fact]
    public async Task What_has_no_effect_is_warned_of()
    {
        await using var site = await StartAsync(Web("proxy-buffering=off", "cors-max-age=soon", "enable-cors=true"));

        await site.ExpectAsync(("/", "web /"));
        Assert.Equal(2, site.Warnings.Count(each => each.Contains("no effect", StringComparison.Ordinal)));
    }

    [Fact]
    public void Each_implemented_annotation_is_documented_and_has_a_test()
    {
        var page = File.ReadAllText(RepoRoot.Below("docs", "ingress-nginx.md"));
        var tests = string.Concat(
            Directory.GetFiles(RepoRoot.Below("tests", "Ingress.Tests", "Nginx")).Select(File.ReadAllText)
        );

        Assert.DoesNotContain(NginxAnnotations.Implemented, name =>
            !page.Contains($"`{name}`", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(NginxAnnotations.Implemented, name =>
            !tests.Contains($"{name}=", StringComparison.Ordinal)
        );
    }
}
