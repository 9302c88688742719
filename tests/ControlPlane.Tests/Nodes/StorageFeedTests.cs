using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Time.Testing;
using Microsoft.IdentityModel.JsonWebTokens;
using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Nodes;

public sealed class StorageFeedTests
{
    static readonly Pod Pod = (Pod)Parse(
        """
        {'apiVersion':'v1','kind':'Pod','metadata':{'namespace':'shop','name':'web','uid':'p'},'spec':{'nodeName':'n1',
          'volumes':[{'name':'own','persistentVolumeClaim':{'claimName':'own'}},
            {'name':'foreign','persistentVolumeClaim':{'claimName':'foreign'}}]}}
        """
    );

    // The claim "foreign" names a volume that is another's.
    static readonly ClusterState State = ClusterState.Of([
        Pod,
        Parse("{'apiVersion':'v1','kind':'ServiceAccount','metadata':{'namespace':'shop','name':'default','uid':'a'}}"),
        Parse(
            """
            {'apiVersion':'storage.k8s.io/v1','kind':'CSIDriver','metadata':{'name':'d'},
              'spec':{'tokenRequests':[{'audience':'vault','expirationSeconds':600}]}}
            """
        ),
        .. Claim("own", boundTo: "own"),
        .. Claim("foreign", boundTo: "another"),
    ]);

    [Fact]
    public void A_node_gets_the_Secrets_of_its_pods_own_volumes_only() =>
        Assert.Equal(
            ["own-login", "d", "own-attachment"],
            StorageFeed.References(State, "n1", [Pod]).Select(key => key.Name)
        );

    [Fact]
    public void A_rollback_leaves_attachments_alone() => Assert.False(Rollback.IsUserWritten(Claim("own", "own")[^1]));

    [Fact]
    public async Task A_drivers_token_is_renewed_before_it_expires()
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        FakeTimeProvider clock = new();
        StorageFeed feed = new(new(store, new TestTrust(), clock), clock);
        var first = Token();
        Assert.Equal(
            ("vault", TimeSpan.FromSeconds(480)),
            (new JsonWebToken(first).Audiences.Single(), feed.UntilRenewal)
        );

        clock.Advance(TimeSpan.FromSeconds(479));
        Assert.Equal(first, Token());
        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.NotEqual(first, Token());

        string Token() =>
            $"{JsonNode.Parse(((Secret)feed.Tokens(State, [Pod]).Single()).Content().Single().Value)!["vault"]!["token"]}";
    }

    static Resource[] Claim(string name, string boundTo) =>
        [
            .. new[]
            {
                """
                    {'apiVersion':'v1','kind':'PersistentVolumeClaim','metadata':{'namespace':'shop','name':'NAME','uid':'NAME'},
                      'spec':{'volumeName':'NAME'},'status':{'phase':'Bound'}}
                    """,
                """
                    {'apiVersion':'v1','kind':'PersistentVolume','metadata':{'name':'NAME'},'spec':{
                      'claimRef':{'namespace':'shop','name':'NAME','uid':'OWNER'},
                      'csi':{'driver':'d','volumeHandle':'h','nodeStageSecretRef':{'namespace':'ops','name':'NAME-login'}}}}
                    """,
                """
                    {'apiVersion':'storage.k8s.io/v1','kind':'VolumeAttachment','metadata':{'name':'NAME-attachment'},
                      'spec':{'attacher':'d','nodeName':'n2','source':{'persistentVolumeName':'NAME'}}}
                    """,
            }.Select(json =>
                Parse(
                    json.Replace("NAME", name, StringComparison.Ordinal)
                        .Replace("OWNER", boundTo, StringComparison.Ordinal)
                )
            ),
        ];

    static Resource Parse(string json) => ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
}
