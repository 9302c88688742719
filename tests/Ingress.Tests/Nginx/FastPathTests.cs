using CsCheck;
using static Orchestrator.Ingress.Tests.Nginx.ManifestSite;

namespace Orchestrator.Ingress.Tests.Nginx;

public sealed class FastPathTests
{
    static readonly string[][] Policies =
    [
        ["auth-type=basic", "auth-secret=users"],
        ["auth-url=http://auth/"],
        ["auth-url=http://down/"],
        ["auth-tls-secret=ca"],
        ["whitelist-source-range=192.0.2.1"],
        ["denylist-source-range=192.0.2.1", "satisfy=any"],
        ["configuration-snippet=deny all;"],
        ["force-ssl-redirect=true"],
        ["temporal-redirect=/elsewhere"],
        ["rewrite-target=/new?a=b"],
        ["enable-cors=true"],
        ["upstream-vhost=inner"],
        ["x-forwarded-prefix=/p"],
        ["proxy-body-size=2"],
        ["affinity=cookie"],
        ["ingress.orchestrator/compression=true"],
    ];

    [Fact]
    public async Task Whatever_the_policy_a_request_fares_the_same_with_and_without_the_fast_path()
    {
        await using var pod = await EchoAsync("pod");
        await using var fast = await SiteAsync(true);
        await using var yarp = await SiteAsync(false);
        var authority = Pki.Issue("CN=ca");
        var client = Pki.Issue("CN=ann", authority);
        string[] objects =
        [
            Pki.ServerSecret(Host),
            SecretOf("users", ("auth", "ann:{PLAIN}secret")),
            SecretOf("ca", ("ca.crt", authority.ExportCertificatePem())),
            ServiceOf("auth"),
            ServiceOf("down"),
        ];
        var annotations = OneOf(Policies)
            .Array[0, 2]
            .Select(all => all.SelectMany(each => each).DistinctBy(each => each.Split('=')[0]).ToArray());
        var requests = Gen.Select(
            OneOf("GET", "GET", "HEAD", "OPTIONS", "POST"),
            OneOf("http", "https"),
            OneOf("/", "/a", "/a/b?c=d", "//a", "/a%2Fb", "/x/..%2Fa"),
            Gen.Bool
        );
        var (served, refused) = (0, 0);
        var cases = Gen.Select(annotations, annotations, requests.Array[5]);
        PCG random = new(0, 1);
        for (var i = 0; i < Testing.Cases.Or(30, 500); i++)
        {
            var (root, below, sent) = cases.Generate(random, null, out _);
            foreach (var site in (ManifestSite[])[fast, yarp])
                await site.ApplyAsync([
                    .. objects,
                    IngressOf("web", ["/"], root, spec: Pki.Tls()),
                    IngressOf("inner", ["/a"], below),
                ]);
            foreach (var (method, scheme, path, isKnown) in sent)
            {
                var (ours, theirs) = (await SendAsync(fast), await SendAsync(yarp));
                Assert.Equal((i, path, Describe(theirs)), (i, path, Describe(ours)));
                _ = ours.Status == 200 ? served++ : refused++;

                Task<Reply> SendAsync(ManifestSite site) =>
                    site.SendAsync(
                        $"{method} {scheme}://{Host}{path}",
                        isKnown ? client : null,
                        method == "POST" ? new StringContent("body") : null,
                        isKnown
                            ? [Basic("ann:secret"), "Origin: https://a.example", "X-Request-ID: 1"]
                            : ["X-Request-ID: 1"]
                    );
            }
        }

        Assert.True(served > 10 && refused > 10, $"{served} served, {refused} refused");

        async Task<ManifestSite> SiteAsync(bool usesFastPath) =>
            new(await RunningIngress.StartAsync(with: options => options with { UsesFastPath = usesFastPath }))
            {
                Pods =
                {
                    ["web"] = [pod.Address],
                    ["inner"] = [pod.Address],
                    ["auth"] = [pod.Address],
                    ["down"] = [],
                },
            };

        static string Describe(Reply reply) =>
            $"{reply.Status}\n{string.Join('\n', reply.Headers.Where(each => each.Key != "Date").Select(each => $"{each.Key}: {reply[each.Key]}").Order())}\n{reply.Body}";
    }

    static Gen<T> OneOf<T>(params T[] values) => Gen.Int[0, values.Length - 1].Select(i => values[i]);
}
