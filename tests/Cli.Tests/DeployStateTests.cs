using System.Text.Json.Nodes;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Commands.Applications.Deploy;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Deploy;
using Orchestrator.Compose.Loading;
using Orchestrator.Manifests;
using Orchestrator.Model.Configuration;

namespace Orchestrator.Cli.Tests;

[Collection(ApiCluster.Collection)]
public sealed class DeployStateTests
{
    /// <summary>As the first release with the command stored them.</summary>
    const string StoredState =
            """
                {"Settings":{"Hosts":["shop.example"],"PublicPort":8443,"Service":"web","Port":8000,"Issuer":"acme","IsIssuerLocal":true,
                 "TimeoutSeconds":90,"MonitorSeconds":5,"Files":["prod.yaml"],"EnvFiles":["prod.env"],"Profiles":["jobs"],"UsesDotEnv":true,
                 "PreviewHost":"pr.example","AllowsInternet":true},"Run":"1f","IsFinished":true}
                """,
        StoredPrevious =
            "H4sIAAAAAAACA6tWCk4tKcnMSy9WsqpWCsgvKlGyMjYwMKjVUfJNzMtMSy0uAcpEVytlZ+alKFkBVReVZSanKtXG1gIAjPcIfTsAAAA=";

    [Fact]
    public void The_first_format_of_the_state_is_read_whole()
    {
        var state = DeployState.Of(Map(StoredState, StoredPrevious));

        var written = state.ToManifest("shop", "shop").Written;
        var (stored, kept) = (JsonNode.Parse(StoredState)!, JsonNode.Parse($"{written["data"]?["state.json"]}")!);
        Assert.All(stored["Settings"]!.AsObject(), each =>
            Assert.Equal($"{each.Value}", $"{kept["Settings"]?[each.Key]}")
        );
        Assert.Equal(("1f", true), ((string?)kept["Run"], (bool?)kept["IsFinished"]));
        var again = DeployState.Of(
            (ConfigMap)
                ManifestReader
                    .ReadJson("state", System.Text.Encoding.UTF8.GetBytes(written.ToJsonString()))
                    .Objects[0]
                    .Resource
        );
        Assert.Equal(
            (3000, "Service"),
            (again.Previous?.Settings.Port, (string?)again.Previous?.Manifests.Single()["kind"])
        );
        Assert.Equal(new DeploySettings().MonitorSeconds, again.Previous?.Settings.MonitorSeconds);
    }

    [Theory]
    [InlineData("", StoredPrevious)]
    [InlineData("{}", StoredPrevious)]
    [InlineData("""{"Settings":{"Hosts":null},"Run":"","IsFinished":true}""", StoredPrevious)]
    [InlineData(StoredState, "AAAA")]
    public void A_damaged_state_is_an_error_with_a_way_out(string state, string previous) =>
        Assert.Contains("is damaged", Assert.Throws<CliException>(() => DeployState.Of(Map(state, previous))).Message);

    [Fact]
    public void Failed_releases_push_out_none_that_worked()
    {
        DeployState state = new(new(), "", true)
        {
            Current = 12,
            Releases =
            [
                .. Enumerable
                    .Range(1, 30)
                    .Select(number => new ReleaseSummary(number, default, "", "")
                    {
                        Status = number <= 12 ? ReleaseStatus.Succeeded : ReleaseStatus.Failed,
                    }),
            ],
        };

        Assert.Equal(
            [.. Enumerable.Range(3, 10), 28, 29, 30],
            state.Releases.Except(state.Expired).Select(each => each.Number)
        );
    }

    [Theory]
    [InlineData(10, 1)]
    [InlineData(1_200_000, 3)]
    public async Task A_release_is_stored_whole_and_never_replaced(int bytes, int parts)
    {
        await using var cluster = await ApiCluster.StartAsync();
        using ProjectObjects objects = new(new([new(cluster.Url)], null), "shop", "default");
        ReleaseSecrets secrets = new(objects);
        var content = new byte[bytes];
        new Random(1).NextBytes(content);
        Release release = new(new(), [])
        {
            Source = new("/shop", new() { Contents = { ["/shop/file"] = content } }),
            Variables = new ApplicationVariables().Set("KEY", "välue"),
        };

        await objects.ApplyAsync([(await secrets.PrepareAsync(7, release, default)).Written], default);

        var read = await secrets.ReadAsync(7, default);
        Assert.Equal(content, read?.Source?.Folder.Read("/shop/file", bytes));
        Assert.Equal([(".env", "KEY", "välue")], read?.Variables.All);
        Assert.Equal([7], await secrets.NumbersAsync(default));
        Assert.Equal(parts, (await cluster.OrchAsync("get secrets -o name")).Split("shop.release.7").Length - 1);
        var other = await secrets.PrepareAsync(7, new(new(), []), default);
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => objects.ApplyAsync([other.Written], default));
        await secrets.DeleteAsync(7, default);
        Assert.DoesNotContain("shop.release", await cluster.OrchAsync("get secrets -o name"));
    }

    static ConfigMap Map(string state, string previous) =>
        new()
        {
            Data = new Dictionary<string, string> { ["state.json"] = state },
            BinaryData = new Dictionary<string, string> { ["previous.json.gz"] = previous },
        };
}
