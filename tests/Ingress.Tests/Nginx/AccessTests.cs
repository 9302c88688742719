using static Orchestrator.Ingress.Tests.Nginx.ManifestSite;

namespace Orchestrator.Ingress.Tests.Nginx;

/// <summary>ingress-nginx's annotations that restrict access, from the manifest to the response.</summary>
public sealed class AccessTests
{
    static readonly string[] BasicAuth = ["auth-type=basic", "auth-secret=users"];
    static readonly string Users = SecretOf("users", ("auth", "# staff\r\nann:{PLAIN}secret\r\n"));

    [Fact]
    public async Task Basic_authentication_takes_a_file_or_a_map_and_follows_its_Secret()
    {
        await using var site = await StartAsync(Users, Web([.. BasicAuth, "auth-realm=Staff \"only\""]));
        Assert.Empty(site.Warnings);
        Assert.Equal("Basic realm=\"Staff \\\"only\\\"\"", (await site.SendAsync("/"))["WWW-Authenticate"]);
        Assert.Equal("web /", (await site.SendAsync("/", Basic("ann:secret"))).Short);
        foreach (var wrong in (string[])["ann:secret2", "ann:", "bob:secret", ":secret", "ann", "ann:secret\0"])
            Assert.Equal(401, (await site.SendAsync("/", Basic(wrong))).Status);

        await site.ApplyAsync(
            SecretOf("users", ("ann", "{PLAIN}new")),
            Web([.. BasicAuth, "auth-secret-type=auth-map"])
        );
        Assert.Equal(401, (await site.SendAsync("/", Basic("ann:secret"))).Status);
        Assert.Equal(200, (await site.SendAsync("/", Basic("ann:new"))).Status);
    }

    [Theory]
    [InlineData("does not exist", "auth-type=basic", "auth-secret=missing")]
    [InlineData("namespace default", "auth-type=basic", "auth-secret=other/users")]
    [InlineData("must be basic", "auth-type=digest", "auth-secret=users")]
    [InlineData("needs auth-secret", "auth-type=basic")]
    [InlineData("not an address or range", "whitelist-source-range=10.0.0.0/8, office")]
    [InlineData("not an address or range", "denylist-source-range=10.1")]
    [InlineData("$request_id", "auth-url=http://auth.example/$request_id")]
    [InlineData("has no key ca.crt", "auth-tls-secret=default/users")]
    [InlineData("can't be enforced", "ssl-passthrough=true", "auth-url=http://auth.example")]
    [InlineData("linear time", "use-regex=true", "whitelist-source-range=127.0.0.1")]
    [InlineData("must be HTTP", "backend-protocol=FCGI")]
    public async Task A_restriction_that_can_not_be_enforced_blocks_its_route_and_says_why(
        string why,
        params string[] annotations
    )
    {
        var path = why == "linear time" ? "/admin/(?!public)(.*) ImplementationSpecific" : "/admin";
        await using var site = await StartAsync(
            Users,
            IngressOf("open", ["/"], []),
            IngressOf("web", [path], annotations)
        );

        await site.ExpectAsync(("/admin/users", "503"));
        Assert.Contains(why, site.StatusOf("web"), StringComparison.Ordinal);
        Assert.Contains(site.Warnings, each => each.Contains(why, StringComparison.Ordinal));
    }

    [Fact]
    public async Task No_spelling_of_a_guarded_path_reaches_a_pod()
    {
        await using var site = await StartAsync(
            Users,
            IngressOf("open", ["/", "/public-files"], []),
            IngressOf("admin", ["/admin", "/setup ImplementationSpecific"], BasicAuth),
            IngressOf(
                "api",
                ["/api/v[0-9]+/keys ImplementationSpecific"],
                [.. BasicAuth, "use-regex=true"],
                "regex.example"
            ),
            IngressOf("rest", ["/"], [], "regex.example")
        );
        string[] guarded =
        [
            .. "/admin //admin /%61dmin /x/../admin /admin%2Fusers /admin;x /admin%5Cusers /public-files/..%2Fadmin /setup.php /SETUP".Split(
                ' '
            ),
            "http://app.example./admin",
            "http://regex.example/API/v2/keys",
            "http://regex.example/api%2Fv2/keys",
        ];
        await site.ExpectAsync([.. guarded.Select(each => (each, "401"))]);
        await site.ExpectAsync(("/administrator", "open /administrator"));
    }

    [Theory]
    [InlineData(200, "whitelist-source-range=192.0.2.0/24, 127.0.0.1")]
    [InlineData(200, "allowlist-source-range=127.0.0.9/8")]
    [InlineData(403, "allowlist-source-range=192.0.2.0/24,::/0")]
    [InlineData(403, "denylist-source-range=127.0.0.0/8", "allowlist-source-range=0.0.0.0/0")]
    [InlineData(200, "denylist-source-range=192.0.2.1")]
    [InlineData(401, "whitelist-source-range=127.0.0.1", "auth-type=basic", "auth-secret=users")]
    [InlineData(200, "whitelist-source-range=127.0.0.1", "auth-type=basic", "auth-secret=users", "satisfy=any")]
    [InlineData(401, "whitelist-source-range=192.0.2.1", "auth-type=basic", "auth-secret=users", "satisfy=any")]
    [InlineData(401, "denylist-source-range=192.0.2.1", "auth-type=basic", "auth-secret=users", "satisfy=any")]
    [InlineData(403, "whitelist-source-range=192.0.2.1", "satisfy=any")]
    public async Task Source_ranges_go_by_the_connection(int status, params string[] annotations)
    {
        await using var site = await StartAsync(Users, Web(annotations));

        Assert.Equal(status, (await site.SendAsync("/", "X-Forwarded-For: 192.0.2.1")).Status);
    }

    [Fact]
    public async Task An_external_service_decides_and_only_it_can_set_its_headers()
    {
        Dictionary<string, string> asked = [];
        await using var auth = await Pod.Answering(context =>
        {
            asked = context.Request.Headers.ToDictionary(each => each.Key, each => $"{each.Value}");
            asked["line"] = $"{context.Request.Method} {context.Request.Path}{context.Request.QueryString}";
            context.Response.StatusCode = int.Parse(context.Request.Cookies["status"] ?? "401");
            (context.Response.Headers["X-User"], context.Response.Headers["X-Other"]) = ("ann", "x");
            (context.Response.Headers.SetCookie, context.Response.Headers.WWWAuthenticate) = ("renewed=1", "Bearer");
            return Task.CompletedTask;
        });
        await using var site = await StartAsync(ServiceOf("auth"));
        site.Pods["auth"] = ["127.0.0.1:1", auth.Address];
        string[] external =
        [
            "auth-url=http://auth.default.svc.cluster.local/check?for=$host",
            "auth-response-headers=X-User, X-Groups",
        ];
        await site.ApplyAsync(ServiceOf("auth"), Web(external));

        var passed = await site.SendAsync(
            "POST /a?b=c",
            null,
            new StringContent("body"),
            "Cookie: status=202",
            "X-Groups: admin",
            "X_User: root"
        );
        Assert.Equal(("web /a?b=c", "ann", "renewed=1"), (passed.Short, passed.Seen("X-User"), passed["Set-Cookie"]));
        Assert.All((string[])["X-Groups", "X_User", "X-Other"], name => Assert.Null(passed.Seen(name)));
        Assert.Equal(
            ("GET /check?for=app.example", "http://app.example/a?b=c", "POST", "/a?b=c", "127.0.0.1"),
            (
                asked["line"],
                asked["X-Original-URL"],
                asked["X-Original-Method"],
                asked["X-Auth-Request-Redirect"],
                asked["X-Real-IP"]
            )
        );
        var refused = await site.SendAsync("/");
        Assert.Equal((401, "Bearer", ""), (refused.Status, refused["WWW-Authenticate"], refused["Set-Cookie"]));
        Assert.Equal(403, (await site.SendAsync("/", "Cookie: status=403")).Status);
        Assert.Equal(500, (await site.SendAsync("/", "Cookie: status=302")).Status);

        await site.ApplyAsync(
            ServiceOf("auth"),
            """{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "more"}, "data": {"X-Site": "$host"} }""",
            Web([
                .. external,
                .. "auth-signin=https://$host/start auth-signin-redirect-param=next auth-method=POST".Split(' '),
                .. "auth-request-redirect=/home auth-always-set-cookie=true auth-proxy-set-headers=more".Split(' '),
            ])
        );
        var signin = await site.SendAsync("/a?b=c");
        Assert.Equal(
            ("302 https://app.example/start?next=http://app.example%2Fa%3Fb%3Dc", "renewed=1"),
            (signin.Short, signin["Set-Cookie"])
        );
        Assert.Equal(
            ("POST /check?for=app.example", "/home", Host),
            (asked["line"], asked["X-Auth-Request-Redirect"], asked["X-Site"])
        );
        Assert.Equal("renewed=1", (await site.SendAsync("/", "Cookie: status=403"))["Set-Cookie"]);

        site.Pods["auth"] = [];
        await site.ApplyAsync(ServiceOf("auth"), Web(external));
        Assert.Equal(500, (await site.SendAsync("/", "Cookie: status=200")).Status);
    }

    [Theory]
    [InlineData(false, 500)]
    [InlineData(true, 200)]
    public async Task A_name_that_a_user_wrote_does_not_lead_to_the_nodes_own_services(bool allowed, int status)
    {
        await using var own = await Pod.Named("ok");
        await using ManifestSite site = new(await RunningIngress.StartAsync());
        var port = own.Address.Split(':')[1];
        await site.ApplyAsync(
            NamespaceOf("default", allowed ? "allowed-upstreams: 127.0.0.1/32" : null),
            Web($"auth-url=http://localhost:{port}/"),
            $$"""{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "alias"}, "spec": {"type": "ExternalName", "externalName": "localhost", "ports": [{"port": 80, "targetPort": {{port}} }]} }""",
            IngressOf("alias", ["/"], [], "alias.example")
        );

        Assert.Equal(status, (await site.SendAsync("/")).Status);
        Assert.Equal(allowed ? 200 : 502, (await site.SendAsync("http://alias.example/")).Status);
    }

    [Fact]
    public async Task Limits_hold_for_each_client_but_the_exempt()
    {
        await using var site = await StartAsync(Web("limit-rpm=1", "limit-burst-multiplier=2"));
        await site.ExpectAsync(("/", "web /"), ("/", "web /"), ("/", "web /"), ("/", "503"));
        await site.ApplyAsync(Web("limit-rpm=1", "limit-burst-multiplier=2", "limit-whitelist=127.0.0.0/8"));
        await site.ExpectAsync(("/", "web /"));
        await site.ApplyAsync(Web("limit-rps=7"));
        Assert.Equal(
            new Contracts.ClientLimit
            {
                Requests = 7,
                PeriodSeconds = 1,
                Burst = 36,
            },
            site.Table.Routes[0].ClientLimits.Single()
        );

        TaskCompletionSource arrived = new(),
            released = new();
        await using var slow = await Pod.Answering(_ => arrived.TrySetResult() ? released.Task : Task.CompletedTask);
        site.Pods["web"] = [slow.Address];
        await site.ApplyAsync(Web("limit-connections=1"));
        var first = site.SendAsync("/");
        await arrived.Task;
        await site.ExpectAsync(("/", "503"));
        released.SetResult();
        Assert.Equal(200, (await first).Status);
    }

    [Theory]
    [InlineData("1k", 1024, 200)]
    [InlineData("1k", 1025, 413)]
    [InlineData("1M", 1025, 200)]
    [InlineData("0", 1025, 200)]
    public async Task A_body_may_have_the_given_size(string limit, int bytes, int status)
    {
        await using var pod = await Pod.Answering(context => context.Request.Body.CopyToAsync(Stream.Null));
        await using var site = await StartAsync(ServiceOf("web"));
        site.Pods["web"] = [pod.Address];
        await site.ApplyAsync(Web($"proxy-body-size={limit}"));

        Assert.Equal(status, (await site.SendAsync("POST /", null, new ByteArrayContent(new byte[bytes]))).Status);
    }
}
