using System.Security.Cryptography;
using System.Text;
using Orchestrator.Testing.Clusters;
using static Orchestrator.Ingress.Tests.Nginx.ManifestSite;

namespace Orchestrator.Ingress.Tests.Nginx;

/// <summary>Where the meaning is nginx's own, Debian's nginx is the judge, configured as ingress-nginx would do it.</summary>
public sealed class NginxComparisonTests
{
    [ProgramFact("nginx")]
    public async Task Regular_expressions_are_ordered_and_paths_rewritten_as_by_nginx()
    {
        (string Name, string Path, string? Target)[] rules =
        [
            ("root", "/", null),
            ("plain", "/docs", null),
            ("strip", "/shop(/|$)(.*)", "/$2"),
            ("short", "/api/v[0-9]+", null),
            ("long", "/api/v[0-9]+/users/(?P<id>[0-9]+)(/.*)?$", "/users$2?id=$1"),
            ("drop", "/search/(.*)", "/find?q=$1?"),
            ("whole", "/old", "/new"),
            ("either", "/(img|css)/(.+\\.(png|css))$", "/static/$1/$2"),
            ("away", "/blog/(.*)", "https://blog.example/$1"),
        ];
        await using var site = await StartAsync([
            .. rules.Select(rule =>
                IngressOf(
                    rule.Name,
                    [$"{rule.Path} ImplementationSpecific"],
                    rule.Name is "root" or "plain"
                        ? []
                        : ["use-regex=true", .. rule.Target is null ? [] : (string[])[$"rewrite-target={rule.Target}"]]
                )
            ),
        ]);
        var locations =
            from rule in rules
            orderby rule.Path.Length descending
            let pod = site.Table.Backends.Single(each =>
                each.Id.StartsWith($"default/{rule.Name}:", StringComparison.Ordinal)
            )
            let rewrite = rule.Target is null ? "" : $"rewrite \"(?i){rule.Path}\" {rule.Target} break;"
            select $"location ~* \"^{rule.Path}\" {{ {rewrite} proxy_pass http://{pod.Destinations[0].Address}; }}";
        await using var nginx = await OtherServer.StartNginxAsync(string.Join('\n', locations));

        string[] targets =
        [
            .. "/ /docs /DOCS/a /docsify /shop /shop/ /shop/a/b?c=d /SHOP/A /shopping /shop//a /shop/a/../b /shop/a%20b /shop/caf%C3%A9".Split(
                ' '
            ),
            .. "/shop/a%3Fb /shop/a%23b /shop/100%25 /api /api/v1 /api/v12/x /api/vx /api/v1/users/7 /api/v1/users/7/posts?page=2 /api/v1/users/7x".Split(
                ' '
            ),
            .. "/search/a?x=y /search/a%20b /search/a%26b=c /old /older/a?b /img/a/b.png /img/a.png.txt /CSS/a.CSS /blog/a /blog/a?b=c".Split(
                ' '
            ),
        ];
        foreach (var target in targets)
            Assert.Equal(
                (target, (await SendAsync(target, _ => nginx.Address, null, null, [])).Short),
                (target, (await site.SendAsync(target)).Short)
            );
    }

    [ProgramFact("nginx")]
    public async Task Every_password_hash_is_read_as_by_nginx()
    {
        const string Password = "a löng password, beyond sixteen bytes";
        var bytes = Encoding.UTF8.GetBytes(Password);
#pragma warning disable CA5350 // the formats prescribe it
        List<string> hashes =
        [
            "{PLAIN}" + Password,
            "{SHA}" + Convert.ToBase64String(SHA1.HashData(bytes)),
            "{SSHA}" + Convert.ToBase64String([.. SHA1.HashData([.. bytes, 1, 2, 3]), 1, 2, 3]),
        ];
#pragma warning restore CA5350
        foreach (var scheme in (string[])["-apr1", "-1", "-5", "-6"])
            hashes.Add((await Shell.RunAsync("openssl", "passwd", scheme, Password)).Output.Trim());
        foreach (var setting in (string[])["$2y$05$abcdefghijklmnopqrstuu", "ab"])
            hashes.Add(
                (await Shell.RunAsync("perl", "-e", "print crypt($ARGV[0], $ARGV[1])", Password, setting)).Output
            );
        var file = Path.GetTempFileName();
        try
        {
            var users = string.Concat(hashes.Append("*").Select((hash, i) => $"user{i}:{hash}:comment\n"));
            await File.WriteAllTextAsync(file, users);
            await using var site = await StartAsync(
                SecretOf("users", ("auth", users)),
                Web("auth-type=basic", "auth-secret=users")
            );
            var pod = site.Table.Backends.SelectMany(each => each.Destinations).Single().Address;
            await using var nginx = await OtherServer.StartNginxAsync(
                $"location / {{ auth_basic x; auth_basic_user_file {file}; proxy_pass http://{pod}; }}"
            );

            for (var i = 0; i <= hashes.Count; i++)
            {
                foreach (var password in (string[])[Password, "wrong", "", "*"])
                {
                    var login = Basic($"user{i}:{password}");
                    var passes = password == Password && i < hashes.Count;
                    Assert.Equal(
                        (i, password, passes),
                        (i, password, (await SendAsync("/", _ => nginx.Address, null, null, [login])).Status == 200)
                    );
                    Assert.Equal(
                        (i, password, passes ? 200 : 401),
                        (i, password, (await site.SendAsync("/", login)).Status)
                    );
                }
            }
        }
        finally
        {
            File.Delete(file);
        }
    }
}
