using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Model.Tests;

/// <summary>A deleted object goes when its finalizers and whatever else holds it are both gone, in either order.</summary>
public sealed class FinalizerTests
{
    readonly StateFixture _store = new();

    public static TheoryData<string> HeldKinds =>
        [Namespace.KindName, PersistentVolumeClaim.KindName, PersistentVolume.KindName, Pod.KindName];

    [Fact]
    public void An_object_goes_with_its_last_finalizer()
    {
        var widget = new Unstructured("example.com/v1", "Widget")
        {
            Metadata = Meta("w") with { Finalizers = ["a", "b"] },
        };
        _store.Apply(new Create(widget));

        _store.Apply(new Delete(widget.Key));
        Assert.Equal(StateFixture.Now, Stored(widget.Key).Metadata.DeletionTimestamp);
        Assert.Empty(_store.Apply(new Delete(widget.Key)).Changes);
        SetFinalizers(widget.Key, "b");
        Assert.True(Stored(widget.Key).AwaitsFinalizers());

        Assert.Null(Assert.Single(SetFinalizers(widget.Key).Changes).After);
    }

    [Fact]
    public void An_object_that_is_not_deleted_outlives_its_finalizers()
    {
        var key = Create(new Namespace { Metadata = Meta("shop", "") });

        SetFinalizers(key);

        Assert.Null(Stored(key).Metadata.DeletionTimestamp);
    }

    [Theory]
    [MemberData(nameof(HeldKinds))]
    public void Finalizers_keep_an_object_that_nothing_else_holds_any_more(string kind)
    {
        var (key, release) = Held(kind);
        _store.Apply(Delete.Asked(key));
        Assert.False(Stored(key).AwaitsFinalizers());

        _store.Apply(release);
        Assert.True(Stored(key).AwaitsFinalizers());
        Assert.Empty(_store.Apply(Delete.Asked(key)).Changes);

        SetFinalizers(key);
        Assert.Null(_store.State.Find(key));
    }

    [Theory]
    [MemberData(nameof(HeldKinds))]
    public void Removing_the_finalizers_leaves_an_object_that_something_else_holds(string kind)
    {
        var (key, release) = Held(kind);
        _store.Apply(Delete.Asked(key));

        SetFinalizers(key);
        Assert.NotNull(Stored(key).Metadata.DeletionTimestamp);

        _store.Apply(release);
        Assert.Null(_store.State.Find(key));
    }

    [Fact]
    public void A_running_pod_without_a_grace_period_still_waits_for_its_node()
    {
        var key = Create(Placed() with { Spec = Placed().Spec with { TerminationGracePeriodSeconds = 0 } });
        _store.Apply(new Delete(key));

        SetFinalizers(key);

        Assert.False(((Pod)Stored(key)).IsTerminal());
    }

    [Fact]
    public void A_pod_that_is_deleted_at_once_has_failed_while_its_finalizers_keep_it()
    {
        var ready = new Condition { Type = PodConditions.Ready, Status = ConditionStatus.True };
        var key = Create(
            Placed() with
            {
                Status = new PodStatus { Phase = PodPhase.Running, Conditions = [ready] },
            }
        );

        _store.Apply(new Delete(key, GraceSeconds: 0));

        var pod = (Pod)Stored(key);
        Assert.Equal((PodPhase.Failed, false), (pod.Status.Phase, pod.IsReady()));
    }

    /// <summary>Stores an object with a finalizer, and what holds it. The operations are those of its controller or node.</summary>
    (ResourceKey Key, Operation[] Release) Held(string kind)
    {
        var pod = Placed();
        if (kind == Pod.KindName)
            return (Create(pod), [new Delete(pod.Key, GraceSeconds: 0)]);

        var claim = new PersistentVolumeClaim
        {
            Metadata = Meta("data"),
            Spec = new() { VolumeName = "disk" },
        };
        var volume = new PersistentVolume
        {
            Metadata = Meta("disk", ""),
            Spec = new()
            {
                ClaimRef = new()
                {
                    Namespace = "shop",
                    Name = "data",
                    Uid = "data",
                },
            },
        };
        var (held, holder) = kind switch
        {
            Namespace.KindName => (new Namespace { Metadata = Meta("shop", "") }, pod),
            PersistentVolumeClaim.KindName => (claim, pod),
            _ => ((Resource)volume, (Resource)claim),
        };
        _store.Apply(new Create(holder));
        return (Create(held), [new Delete(holder.Key, GraceSeconds: 0), Delete.Asked(held.Key)]);
    }

    static Pod Placed() =>
        new()
        {
            Metadata = Meta("p"),
            Spec = new PodSpec
            {
                NodeName = "n1",
                Volumes =
                [
                    new()
                    {
                        Name = "data",
                        PersistentVolumeClaim = new() { ClaimName = "data" },
                    },
                ],
            },
        };

    static ObjectMeta Meta(string name, string @namespace = "shop") =>
        new()
        {
            Name = name,
            Namespace = @namespace,
            Uid = name,
        };

    ResourceKey Create(Resource resource)
    {
        _store.Apply(
            new Create(resource with { Metadata = resource.Metadata with { Finalizers = ["example.com/hold"] } })
        );
        return resource.Key;
    }

    Resource Stored(ResourceKey key) => Assert.IsAssignableFrom<Resource>(_store.State.Find(key));

    Transition SetFinalizers(ResourceKey key, params string[] finalizers) =>
        _store.Apply(new Update(Stored(key) with { Metadata = Stored(key).Metadata with { Finalizers = finalizers } }));
}
