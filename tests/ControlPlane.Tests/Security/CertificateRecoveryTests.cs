using System.Security.Cryptography;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Tests.Security;

public sealed class CertificateRecoveryTests : IDisposable
{
    static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);
    static readonly Identity Agent = new(Purpose.Agent, "n1", "1");
    static readonly MemberRecord Member = new(Purpose.Agent, "n1", "1", Now);

    readonly DirectoryInfo _temp = Directory.CreateTempSubdirectory("recovery-");
    readonly TestAuthority _authority;

    public CertificateRecoveryTests() => _authority = new(_temp.FullName);

    public void Dispose() => _temp.Delete(recursive: true);

    [Theory]
    [InlineData(-3)]
    [InlineData(300)]
    public void A_member_may_replace_an_expired_or_postdated_certificate(int issuedOnDay)
    {
        var request = Request(_authority, Agent, issuedOnDay);
        var key = Verify(Member, request);
        Assert.Equal(key, Verify(Member with { LatestKey = key }, request));
        Assert.Equal(key, Verify(Member with { LatestKey = "lost in transit", PreviousKey = key }, request));
    }

    [Fact]
    public void Nobody_else_may()
    {
        var good = Request(_authority, Agent);
        Rejected("removed", Member with { Removed = Now }, good);
        Rejected("removed", Member with { Membership = "2" }, good);
        Rejected("removed", Member with { Name = "other" }, good);
        Rejected("latest", Member with { LatestKey = "c", PreviousKey = "b" }, good);
        Rejected("too long ago", Member, Request(_authority, Agent, issuedOnDay: -6));
        Rejected("not signed", Member, Request(new($"{_temp}/other"), Agent));
        Rejected("not signed", Member, new(good) { SigningRequest = Request(_authority, Agent).SigningRequest });
        Rejected("malformed", Member, new());
        foreach (var purpose in (Purpose[])[Purpose.Server, Purpose.User])
            Rejected(
                "not signed",
                Member with
                {
                    Purpose = purpose,
                },
                Request(_authority, Agent with { Purpose = purpose })
            );

        void Rejected(string why, MemberRecord member, RecoverRequest request) =>
            Assert.Contains(why, Assert.Throws<CryptographicException>(() => Verify(member, request)).Message);
    }

    [Fact]
    public void A_clock_that_is_ahead_forgets_no_revocation() =>
        Assert.Empty(MemberRecord.Removal(StateWith(Member with { Removed = Now }), "n2", Now.AddYears(1), Lifetime));

    [Theory]
    [InlineData(5)]
    [InlineData(-50)]
    public void A_CA_made_under_a_wrong_clock_is_valid_under_the_right_one(int years) =>
        Assert.True(Renewal.IsCurrent(RootAuthority.New(Now.AddYears(years)).Certificate, Now));

    static RecoverRequest Request(TestAuthority issuer, Identity identity, int issuedOnDay = -3)
    {
        using var key = CredentialFiles.NewKey();
        return RecoveryProof.Create(issuer.Give(identity, Now.AddDays(issuedOnDay)).Current.Certificate, key);
    }

    static ClusterState StateWith(MemberRecord member) =>
        ClusterState.Empty.Offline(member.Put(ClusterState.Empty)[0], Now);

    string Verify(MemberRecord member, RecoverRequest request) =>
        CertificateRecovery
            .Verify(StateWith(member), request, _authority.Root.Certificate.ExportCertificatePem(), Lifetime, Now)
            .Key;
}
