using Microsoft.Extensions.Time.Testing;
using Microsoft.IdentityModel.JsonWebTokens;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Nodes;

public sealed class PodTokensTests
{
    [Fact]
    public async Task A_token_is_renewed_before_it_expires_and_when_its_key_or_account_changes()
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        var (clock, trust) = (new FakeTimeProvider(), new TestTrust());
        var tokens = new PodTokens(new(store, trust, clock), clock);
        var pod = new Pod
        {
            Metadata = new()
            {
                Namespace = "shop",
                Name = "web",
                Uid = "p",
            },
            Spec = new()
            {
                Volumes =
                [
                    new()
                    {
                        Name = "v",
                        Projected = new() { Sources = [new TokenProjection("token", "vault", 600).ToSource()] },
                    },
                ],
            },
        };
        Assert.Equal("", Token(null));
        var first = Token("a");
        Assert.Equal(
            ("vault", clock.GetUtcNow().UtcDateTime.AddSeconds(600)),
            (new JsonWebToken(first).Audiences.Single(), new JsonWebToken(first).ValidTo)
        );
        Assert.Equal(TimeSpan.FromSeconds(480), tokens.UntilRenewal);

        clock.Advance(TimeSpan.FromSeconds(479));
        Assert.Equal(first, Token("a"));
        clock.Advance(TimeSpan.FromSeconds(1));
        var renewed = Token("a");
        trust.TokenKeys = [TestTrust.NewKey()];
        Assert.Distinct([first, renewed, Token("a"), Token("b")]);

        string Token(string? accountUid)
        {
            var account = new Unstructured("v1", PodIdentity.AccountKind)
            {
                Metadata = new()
                {
                    Namespace = "shop",
                    Name = "default",
                    Uid = accountUid,
                },
            };
            return tokens
                .AddTo(ClusterState.Of(accountUid is null ? [] : [account]), [pod])[0]
                .Spec.Tokens()
                .Single()
                .Token;
        }
    }
}
