using System.Buffers.Text;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Orchestrator.Bench;

namespace Orchestrator.Year;

/// <summary>Checks that every certificate, token and key is replaced in time, and counts the replacements.</summary>
sealed class Credentials(Cluster cluster)
{
    readonly HashSet<(string Kind, string Owner, DateTimeOffset? Start)> _seen = [];

    public IEnumerable<Result> Results() =>
        _seen.GroupBy(
            each => each.Kind,
            (kind, versions) =>
                new Result(
                    $"{kind}: fewest renewals",
                    versions.CountBy(each => each.Owner).Min(each => each.Value) - 1,
                    "times"
                )
        );

    public async Task AwaitFreshAsync()
    {
        // Three quarters of the lifetime.
        var certificateAge = TimeSpan.FromDays(67.5);
        foreach (var host in cluster.Lan.Hosts.Where(host => host.Runs))
        {
            Task<string> ReadAsync(string file) => File.ReadAllTextAsync($"{host.DataDirectory}/{file}");
            await AwaitAsync("machine certificates", host.Name, certificateAge, async () =>
                StartOf(await ReadAsync("pki/node.pem"))
            );
            await AwaitAsync("WireGuard keys", host.Name, TimeSpan.FromDays(30), async () =>
                (DateTimeOffset?)JsonNode.Parse(await ReadAsync("agent/wireguard.json"))?["current"]?["created"]
            );
            if (cluster.Servers.Contains(host))
                await AwaitAsync("admin certificates", host.Name, certificateAge, async () =>
                    StartOf(
                        (string?)JsonNode.Parse(await ReadAsync("admin.json"))?["contexts"]?["default"]?["certificate"]
                    )
                );
        }

        await AwaitAsync("Certificate objects", "site", certificateAge, async () =>
            (DateTimeOffset?)(await cluster.StatusAsync("certificate site"))?["notBefore"]
        );
        await AwaitAsync("service account tokens", "db", TimeSpan.FromHours(1), async () =>
        {
            var claims = (await cluster.OrchAsync("exec db -- cat /identity/token")).Split('.')[1];
            return DateTimeOffset.FromUnixTimeSeconds(
                (long?)JsonNode.Parse(Base64Url.DecodeFromChars(claims))?["iat"] ?? 0
            );
        });
    }

    static DateTimeOffset StartOf(string? pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return certificate.NotBefore;
    }

    Task AwaitAsync(string kind, string owner, TimeSpan maxAge, Func<Task<DateTimeOffset?>> issued) =>
        cluster.AwaitAsync($"{kind} of {owner}", async () =>
        {
            if (await issued() is not { } start)
                return false;
            _seen.Add((kind, owner, start));
            return start <= cluster.Now && cluster.Now - start < maxAge;
        });
}
