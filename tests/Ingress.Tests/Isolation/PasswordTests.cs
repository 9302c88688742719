using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Ingress.Middleware.Access;
using Orchestrator.Ingress.Routing;
using static Orchestrator.Ingress.Tests.Nginx.ManifestSite;

namespace Orchestrator.Ingress.Tests.Isolation;

public sealed class PasswordTests
{
    [Theory]
    [InlineData("$2y$14$abcdefghijklmnopqrstuu", true)]
    [InlineData("$2y$18$abcdefghijklmnopqrstuu", false)]
    [InlineData("$6$rounds=656000$salt$hash", true)]
    [InlineData("$6$rounds=999999999$salt$hash", false)]
    [InlineData("$5$rounds=999999999$", false)]
    [InlineData("$y$j9T$salt$hash", true)]
    [InlineData("$y$jFT$salt$hash", false)]
    [InlineData("$sha1$999999999$salt$hash", false)]
    [InlineData("_zzzzsalthash", false)]
    public async Task A_costly_hash_never_reaches_an_ingress(string hash, bool isKept)
    {
        await using var site = await StartAsync(
            SecretOf("users", ("auth", $"ann:{{PLAIN}}secret\nbob:{hash}")),
            Web("auth-type=basic", "auth-secret=users")
        );

        Assert.Equal(isKept, site.Table.Routes.Single().Access.Basic.Users.ContainsKey("bob"));
        Assert.Equal(!isKept, site.Warnings.Any(each => each.Contains("too costly")));
        Assert.Equal(200, (await site.SendAsync("/", Basic("ann:secret"))).Status);
    }

    [Fact]
    public async Task Logins_of_one_namespace_do_not_wait_for_those_of_another()
    {
        BasicAuthenticator authenticator = new(NullLogger<BasicAuthenticator>.Instance);
        var held = Enumerable
            .Range(0, Environment.ProcessorCount + 2)
            .Select(_ => authenticator.Hashing.AcquireAsync("busy", default))
            .ToList();

        var waiting = LoginAsync("busy");
        Assert.True(await LoginAsync("shop").WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.False(waiting.IsCompleted);
        foreach (var permit in held)
            (await permit)!.Dispose();
        Assert.True(await waiting);

        Task<bool> LoginAsync(string home)
        {
            DefaultHttpContext context = new();
            context.Features.Set(new RouteEntry(new() { Id = $"{home}/web/0" }, null, new()));
            context.Request.Headers.Authorization = Basic("ann:secret").Split(": ")[1];
            return authenticator.PassesAsync(context, new() { Users = { ["ann"] = "{PLAIN}secret" } });
        }
    }

    [Fact]
    public void Any_installed_libcrypt_is_used_and_none_is_no_crash()
    {
        var password = "secret"u8.ToArray();
        var crypt = SystemCrypt.Load("libcrypt.so.absent", "libcrypt.so.1", "libcrypt.so.2");
        var hash = Encoding.UTF8.GetString(crypt!.Hash(password, "$2y$04$abcdefghijklmnopqrstuu")!);

        Assert.True(PasswordHash.Matches(hash, password, crypt));
        Assert.Null(PasswordHash.Matches(hash, password, SystemCrypt.Load("libcrypt.so.absent")));
        Assert.True(PasswordHash.Matches("{PLAIN}secret", password, null));
    }

    [Fact]
    public async Task Pods_get_the_headers_of_ingress_nginx_and_neither_the_password_nor_a_proxy()
    {
        await using var site = await StartAsync(
            SecretOf("users", ("auth", "ann:{PLAIN}secret")),
            Web("auth-type=basic", "auth-secret=users"),
            IngressOf("open", ["/open"], [])
        );
        string[] sent = [Basic("ann:secret"), "Proxy: http://proxy.example", "X-Scheme: https", "X-Forwarded-Port: 1"];

        var (guarded, open) = (await site.SendAsync("/", sent), await site.SendAsync("/open", sent));

        Assert.Equal(
            (null, null, "http", "80"),
            (
                guarded.Seen("Authorization"),
                guarded.Seen("Proxy"),
                guarded.Seen("X-Scheme"),
                guarded.Seen("X-Forwarded-Port")
            )
        );
        Assert.Matches("^[0-9a-f]{32}$", guarded.Seen("X-Request-ID"));
        Assert.NotNull(open.Seen("Authorization"));
        Assert.Null(open.Seen("Proxy"));
    }
}
