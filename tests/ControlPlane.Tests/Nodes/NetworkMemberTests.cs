using System.Net;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Mesh;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Tests.Nodes;

public sealed class NetworkMemberTests
{
    const string First = "10.244.0.0/24",
        Last = "10.244.1.0/24";

    static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;
    static readonly IPNetwork TwoCidrs = IPNetwork.Parse("10.244.0.0/23");

    ClusterState _state = ClusterState.Empty;

    [Fact]
    public void A_CIDR_is_reserved_until_its_member_is_removed()
    {
        Assert.Null(Report("edge"));
        Assert.Equal(First, AddNode("a"));
        Assert.Null(AddNode("b"));
        Assert.StartsWith("no pod CIDR is left", Report("other"), StringComparison.Ordinal);

        Apply([.. new MemberRecord(Purpose.Ingress, "edge", "1", Now, Removed: Now).Put(_state)]);
        Apply(MemberCidrs.Prune(_state));
        Assert.Equal(Last, Allocate("b"));
    }

    [Fact]
    public void A_server_that_gains_an_agent_keeps_its_CIDR_and_no_ingress_gets_a_nodes()
    {
        Assert.Null(Report("s1", purpose: Purpose.Server));
        Assert.Equal(Last, AddNode("s1"));
        Assert.Empty(MemberCidrs.Current(_state));
        Assert.Null(Report("s1", purpose: Purpose.Server));
        Assert.StartsWith("a node has its name", Report("s1"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_moves_when_an_older_leader_gave_its_CIDR_to_a_node()
    {
        Report("edge");
        AddNode("a", Last);
        Assert.Empty(MemberCidrs.Routed(_state));
        Report("edge");
        Assert.Equal(First, Assert.Single(MemberCidrs.Routed(_state)).PodCidr);
    }

    [Fact]
    public void Nothing_is_stored_for_a_bad_address()
    {
        Assert.All(["", "127.0.0.1", "224.0.0.1", "fd00::1"], each => Assert.NotNull(Report("edge", address: each)));
        Assert.Null(_state.Find(NetworkMember.RecordKey));
    }

    [Theory]
    [InlineData(NetworkMemberMode.Managed, true)]
    [InlineData(NetworkMemberMode.Shared, true)]
    [InlineData(NetworkMemberMode.Unmanaged, false)]
    public void Encryption_waits_for_a_member_that_it_would_cut_off(NetworkMemberMode mode, bool begins)
    {
        Apply(new ServerInfo("s1", "", "", "") { PodEncryption = "wireguard" }.Put(_state));
        Report("edge", mode);
        Assert.Equal(begins, EncryptionSwitch.Decide(_state, "wireguard") is not null);
    }

    [Fact]
    public void A_members_key_is_its_own_and_a_rotation_waits_for_it()
    {
        Report("edge");
        AddNode("a");
        Apply([.. NodeKeys.Decide(_state, "edge", new() { Key = Key(1) })]);
        Assert.NotNull(NodeKeys.Rejection(_state, "a", new() { Key = Key(1) }));
        Apply([.. NodeKeys.Decide(_state, "a", new() { Key = Key(2), NextKey = Key(3) })]);
        Assert.Equal(["edge"], NodeKeys.PeerOf(_state, "a")?.Awaited);
        Apply([.. NodeKeys.Decide(_state, "edge", new() { Key = Key(1), StandbyKeys = { Key(3) } })]);
        Assert.Equal([], NodeKeys.PeerOf(_state, "a")?.Awaited);

        static string Key(byte fill) => Convert.ToBase64String(Enumerable.Repeat(fill, 32).ToArray());
    }

    string? Report(
        string name,
        NetworkMemberMode mode = NetworkMemberMode.Managed,
        Purpose purpose = Purpose.Ingress,
        string address = "192.0.2.5"
    )
    {
        NetworkMemberReport report = new() { Address = address, Mode = mode };
        var (write, problem) = MemberCidrs.Decide(_state, new(purpose, name, "1"), report, TwoCidrs);
        Apply(write);
        Assert.Null(MemberCidrs.Decide(_state, new(purpose, name, "1"), report, TwoCidrs).Write);
        return problem;
    }

    string? AddNode(string name, string? cidr = null)
    {
        Apply(
            new Create(
                new Node
                {
                    Metadata = new() { Name = name, Uid = name },
                    Spec = new() { PodCidr = cidr },
                }
            )
        );
        return Allocate(name);
    }

    string? Allocate(string node)
    {
        Apply([.. NodeCidrs.Reconcile(_state, TwoCidrs).Operations]);
        return _state.Find<Node>(Node.KindName, "", node)?.Spec.PodCidr;
    }

    void Apply(params Operation?[] operations) =>
        _state = operations.OfType<Operation>().Aggregate(_state, (state, operation) => state.Offline(operation, Now));
}
