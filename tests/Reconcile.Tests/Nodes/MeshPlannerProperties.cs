using System.Net;
using Orchestrator.Reconcile.Mesh;
using Orchestrator.Testing;

namespace Orchestrator.Reconcile.Tests.Nodes;

/// <summary>Sends packets by WireGuard's rules through the plans of random clusters with NAT, dead nodes and rotations.</summary>
public sealed class MeshPlannerProperties
{
    [Fact]
    public void Live_nodes_reach_each_other_in_two_hops_that_fit_their_links() =>
        ForAll(world =>
        {
            var open = world.Live.FindAll(node => !node.Identity!.BehindNat);
            foreach (
                var (from, to) in world
                    .Live.SelectMany(_ => world.Live, (from, to) => (from, to))
                    .Where(pair => pair.from != pair.to)
            )
            {
                Assert.Equal(open.Count == 0, MeshPlanner.Unconnected(from, world.Nodes, world.Seen).Contains(to.Name));
                if (open.Count == 0)
                    continue;
                var next = Hop(world, from, from, to);
                Assert.Equal(open.Contains(from) || open.Contains(to), next == to);
                if (next != to)
                {
                    Assert.Same(to, Hop(world, next, from, to));
                    Assert.Equal(open.Exists(node => node.Identity!.IsServer), next.Identity!.IsServer);
                }

                var mtu = MeshPlanner.RouteMtu(MeshPlanner.Mtu(from.Identity!.LinkMtu, from.Identity.BehindNat), to);
                Assert.All([from, next, to], node =>
                    Assert.InRange(mtu, 1280, Math.Min(1500, node.Identity!.LinkMtu) - 80)
                );
            }
        });

    [Fact]
    public void A_key_is_allowed_only_its_own_ranges_and_those_that_it_relays() =>
        ForAll(world =>
        {
            foreach (var self in world.Live)
            {
                var plan = MeshPlanner.Plan(self, world.Nodes, world.Seen);
                Assert.Distinct(plan.Peers.Select(peer => peer.Key));
                Assert.Distinct(plan.Peers.SelectMany(peer => peer.AllowedIps).Concat(self.Ranges));
                foreach (var peer in plan.Peers)
                {
                    var others = world.Nodes.Where(node =>
                        node.Name != peer.Node && node.Ranges.Intersect(peer.AllowedIps).Any()
                    );
                    Assert.All(others, node =>
                        Assert.True(
                            peer.Node == plan.Relay && self.Identity!.BehindNat && node.Identity is { BehindNat: true }
                        )
                    );
                    Assert.NotEqual(World.Private, peer.Endpoint?.Address);
                }
            }
        });

    [Theory]
    [InlineData("next", "b", true)]
    [InlineData("next", "c", false)]
    [InlineData("unpublished", "b", false)]
    public void A_switch_waits_for_each_awaited_node_that_is_reachable(string key, string unreachable, bool expected)
    {
        MeshNode self = new("a", World.Private, [], new("key", "next", false, false, 1500, ["b"]));
        Assert.Equal(
            expected,
            MeshPlanner.MaySwitch(self, key, new(new HashSet<string>(), new HashSet<string> { unreachable }))
        );
    }

    /// <summary>The sender picks a key by the destination, and the receiver checks the source against the sender's.</summary>
    static MeshNode Hop(World world, MeshNode at, MeshNode source, MeshNode destination)
    {
        var sent = Assert.Single(world.PeersOf(at), peer => destination.Ranges.All(peer.AllowedIps.Contains));
        var next = Assert.Single(world.Live, node => world.KeyInUse[node.Name] == sent.Key);
        var received = Assert.Single(world.PeersOf(next), peer => source.Ranges.All(peer.AllowedIps.Contains));
        Assert.Equal(world.KeyInUse[at.Name], received.Key);
        Assert.True(next.Address.Equals(sent.Endpoint?.Address) || at.Address.Equals(received.Endpoint?.Address));
        return next;
    }

    static void ForAll(Action<World> check) =>
        Assert.All(Enumerable.Range(Cases.Seed / 2, Cases.Or(300, 10_000)), seed => check(new(new(seed))));

    sealed class World
    {
        public static readonly IPAddress Private = IPAddress.Parse("192.168.1.2");

        readonly Random _random;

        public World(Random random)
        {
            _random = random;
            for (var i = random.Next(1, 9); i > 0; i--)
            {
                var (isHidden, rotation) = (random.Next(2) == 0, random.Next(3));
                MeshIdentity identity = new(
                    $"key{i}",
                    rotation > 0 ? $"next{i}" : "",
                    isHidden,
                    !isHidden && random.Next(2) == 0,
                    random.Next(4) == 0 ? 9001 : random.Next(1360, 1501),
                    []
                );
                IPNetwork[] ranges = [IPNetwork.Parse($"10.244.{i}.0/24"), IPNetwork.Parse($"fd00:0:0:{i}::/64")];
                Nodes.Add(
                    new(
                        $"n{i}",
                        isHidden ? Private : IPAddress.Parse($"192.0.2.{i}"),
                        ranges,
                        random.Next(8) == 0 ? null : identity
                    )
                );
                KeyInUse[$"n{i}"] = rotation == 2 ? identity.NextKey : identity.Key;
            }

            Live = Nodes.FindAll(node => node.Identity is not null && random.Next(4) > 0);
            Seen = new(
                Live.Select(node => KeyInUse[node.Name]).ToHashSet(),
                Nodes.Except(Live).Select(node => node.Name).ToHashSet()
            );
        }

        public List<MeshNode> Nodes { get; } = [];

        public List<MeshNode> Live { get; }

        public Dictionary<string, string> KeyInUse { get; } = [];

        public MeshObservation Seen { get; }

        /// <summary>The order of the list must not matter.</summary>
        public IReadOnlyList<MeshPeer> PeersOf(MeshNode node) =>
            MeshPlanner.Plan(node, [.. Nodes.OrderBy(_ => _random.Next())], Seen).Peers;
    }
}
