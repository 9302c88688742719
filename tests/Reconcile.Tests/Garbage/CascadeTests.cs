using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using static Orchestrator.Reconcile.Tests.Garbage.Collector;

namespace Orchestrator.Reconcile.Tests.Garbage;

/// <summary>Background, foreground and orphan deletion, for a kind that no reconciler knows.</summary>
public sealed class CascadeTests
{
    static readonly Resource Top = Widget("top");
    static readonly Resource Middle = Widget("middle", Top);
    static readonly Resource Leaf = Widget("leaf", Middle);

    [Theory]
    [InlineData(null, "top middle leaf")]
    [InlineData(Deletion.ForegroundFinalizer, "leaf middle top")]
    [InlineData(Deletion.OrphanFinalizer, "top")]
    public void The_policy_decides_what_goes_and_in_which_order(string? finalizer, string removed)
    {
        var cluster = new Collector(Top, Middle, Leaf, Widget("other"));

        cluster.Delete(Top, finalizer);

        Assert.Equal(removed.Split(' '), cluster.Removed);
        Assert.Empty(cluster.State.OwnedBy("top"));
    }

    [Fact]
    public void A_chain_waits_in_the_foreground_for_the_finalizer_at_its_end()
    {
        var cluster = new Collector(Top, Middle, Leaf.WithFinalizers([Hold]));

        cluster.Delete(Top, Deletion.ForegroundFinalizer);
        Assert.Empty(cluster.Removed);
        Assert.Equal([Deletion.ForegroundFinalizer], cluster[Middle].Metadata.Finalizers);

        cluster.Release(Leaf);
        Assert.Equal(["leaf", "middle", "top"], cluster.Removed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_blockOwnerDeletion_keeps_the_owner(bool isUnblockedLater)
    {
        var held = Middle.WithFinalizers([Hold]);
        var unblocked = held.WithOwners([Owners.ReferenceTo(Top) with { BlockOwnerDeletion = null }]);
        var cluster = new Collector(Top, isUnblockedLater ? held : unblocked);

        cluster.Delete(Top, Deletion.ForegroundFinalizer);
        if (isUnblockedLater)
            cluster.Write(new Update(unblocked));

        Assert.Equal(["top"], cluster.Removed);
        Assert.True(cluster[Middle].AwaitsFinalizers());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_cycle_of_owners_is_deleted_in_the_foreground(int length)
    {
        var cycle = Enumerable.Range(0, length).Select(i => Widget($"w{i}", Widget($"w{(i + 1) % length}"))).ToList();
        var cluster = new Collector(cycle);

        cluster.Delete(cycle[0], Deletion.ForegroundFinalizer);

        Assert.Equal(length, cluster.Removed.Count);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(Deletion.ForegroundFinalizer)]
    [InlineData(Deletion.OrphanFinalizer)]
    public void A_dependent_with_another_owner_only_loses_the_reference(string? finalizer)
    {
        var (other, shared) = (Widget("other"), Widget("shared", Top, Widget("other")));
        var cluster = new Collector(Top, other, shared);

        cluster.Delete(Top, finalizer);
        Assert.Equal(["top"], cluster.Removed);
        Assert.Equal("other", Assert.Single(cluster[shared].Metadata.OwnerReferences).Name);

        cluster.Delete(other);
        Assert.Equal(["top", "other", "shared"], cluster.Removed);
    }

    [Fact]
    public void An_owner_that_another_finalizer_keeps_keeps_its_dependents()
    {
        var cluster = new Collector(Top.WithFinalizers([Hold]), Middle);

        cluster.Delete(Top);
        Assert.Null(cluster[Middle].Metadata.DeletionTimestamp);

        cluster.Release(Top);
        Assert.Equal(["top", "middle"], cluster.Removed);
    }

    [Fact]
    public void A_collected_object_follows_its_own_orphan_finalizer()
    {
        var cluster = new Collector(Top, Middle.WithFinalizers([Deletion.OrphanFinalizer]), Leaf);

        cluster.Delete(Top);

        Assert.Equal(["top", "middle"], cluster.Removed);
        Assert.Empty(cluster[Leaf].Metadata.OwnerReferences);
    }

    [Fact]
    public void A_dependent_of_an_earlier_object_of_the_same_name_is_collected_when_it_is_created()
    {
        var cluster = new Collector(Top with { Metadata = Top.Metadata with { Uid = "later" } });

        cluster.Write(new Create(Middle));

        Assert.Equal(["middle"], cluster.Removed);
    }

    [Fact]
    public void An_owner_is_found_in_its_own_group_and_without_a_namespace()
    {
        var foreign = new Unstructured("example.com/v1", "ConfigMap")
        {
            Metadata = new() { Name = "x", Uid = "foreign" },
        };
        var builtIn = new ConfigMap
        {
            Metadata = new()
            {
                Name = "x",
                Namespace = "default",
                Uid = "built-in",
            },
        };
        var cluster = new Collector(foreign, builtIn, Widget("a", foreign), Widget("b", builtIn));

        cluster.Delete(foreign, Deletion.ForegroundFinalizer);

        Assert.Equal(["a", "x"], cluster.Removed);
        Assert.NotNull(cluster.State.Find(builtIn.Key));
    }

    [Theory]
    [InlineData("apps/v1", "ConfigMap", "x")]
    [InlineData("v1", "configmap", "x")]
    [InlineData("v1", "ConfigMap", "misspelt")]
    public void A_stored_reference_that_is_right_only_in_its_uid_still_holds(
        string apiVersion,
        string kind,
        string name
    )
    {
        var owner = new ConfigMap
        {
            Metadata = new()
            {
                Name = "x",
                Namespace = "default",
                Uid = "u",
            },
        };
        var cluster = new Collector(
            owner,
            Widget("w")
                .WithOwners([
                    new()
                    {
                        ApiVersion = apiVersion,
                        Kind = kind,
                        Name = name,
                        Uid = "u",
                    },
                ])
        );
        Assert.Empty(cluster.Removed);

        cluster.Delete(owner);
        Assert.Equal(["x", "w"], cluster.Removed);
    }

    [Theory]
    [InlineData(null, 601)]
    [InlineData(Deletion.ForegroundFinalizer, 601)]
    [InlineData(Deletion.OrphanFinalizer, 1)]
    public void Dependents_beyond_one_command_are_all_seen_to(string? finalizer, int removed)
    {
        var cluster = new Collector([Top, .. Enumerable.Range(0, 600).Select(i => Widget($"w{i}", Top))]);

        cluster.Delete(Top, finalizer);

        Assert.Equal(removed, cluster.Removed.Count);
        Assert.Empty(cluster.State.OwnedBy("top"));
    }

    [Fact]
    public void Updates_of_large_objects_are_spread_over_commands()
    {
        var large = new ConfigMap { Data = new Dictionary<string, string> { ["k"] = new('x', 1 << 20) } };

        var plan = PlanBatch.Combine(Enumerable.Repeat(new Plan([new Update(large)]), 20), Given.Now);

        Assert.Equal((4, Given.Now), (plan.Operations.Count, plan.NextCheck));
    }

    [Fact]
    public void Deleting_an_object_without_dependents_wakes_no_collection()
    {
        var state = new Collector(Top, Middle).State;

        var woken = Work.Concerned(new Change(1, Leaf.Key, Leaf, null, "test"), state);

        Assert.DoesNotContain(woken, work => work.Controller == Controller.Garbage);
    }

    [Fact]
    public void A_terminating_namespace_waits_for_the_finalizers_of_its_content_and_then_for_its_own()
    {
        var home = new Namespace
        {
            Metadata = new()
            {
                Name = "default",
                Uid = "default",
                Finalizers = [Hold],
            },
        };
        var cluster = new Collector(home, Top, Widget("held").WithFinalizers([Hold]));

        cluster.Delete(home);
        Assert.Equal(["top"], cluster.Removed);
        cluster.Release(Widget("held"));
        Assert.Equal(["top", "held"], cluster.Removed);
        cluster.Release(home);
        Assert.Equal(["top", "held", "default"], cluster.Removed);

        cluster.Write(new Create(Widget("late")));
        Assert.Equal(0, cluster.State.Count);
    }
}
