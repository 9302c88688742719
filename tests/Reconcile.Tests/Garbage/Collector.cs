using System.Net;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Tests.Garbage;

/// <summary>Runs garbage collection as the leader does: only what a change wakes.</summary>
sealed class Collector
{
    public const string Hold = "example.com/hold";

    readonly List<Work> _woken = [];
    int _requests;

    public Collector(params IEnumerable<Resource> resources)
    {
        State = ClusterState.Of([
            new Namespace
            {
                Metadata = new() { Name = "default", Uid = "default" },
            },
            .. resources,
        ]);
        _woken.AddRange(Work.All(State));
        Settle();
    }

    public ClusterState State { get; private set; }

    /// <summary>The names of the removed objects, in the order of their removal.</summary>
    public List<string> Removed { get; } = [];

    /// <summary>An object of a kind without a record, whose uid is its name.</summary>
    public static Resource Widget(string name, params Resource[] owners) =>
        new Unstructured("example.com/v1", "Widget")
        {
            Metadata = new()
            {
                Name = name,
                Namespace = "default",
                Uid = name,
                OwnerReferences = [.. owners.Select(Owners.ReferenceTo)],
            },
        };

    public Resource this[Resource resource] => Assert.IsAssignableFrom<Resource>(State.Find(resource.Key));

    /// <summary>Deletes as the API does: with the finalizer of the propagation policy in the same command.</summary>
    public void Delete(Resource resource, string? finalizer = null) =>
        Write(
            finalizer is null
                ? [new Delete(resource.Key)]
                :
                [
                    new Update(this[resource].WithFinalizers([.. this[resource].Metadata.Finalizers, finalizer])),
                    new Delete(resource.Key),
                ]
        );

    public void Release(Resource resource) => Write(new Update(this[resource].WithFinalizers([])));

    public void Write(params IReadOnlyList<Operation> operations)
    {
        Apply(operations);
        Settle();
    }

    Plan Decide(Work work) =>
        work.Decide(State, Given.Now, new Ids(0), TimeSpan.FromSeconds(3), IPNetwork.Parse("10.244.0.0/16"));

    void Apply(IReadOnlyList<Operation> operations)
    {
        var (next, result, changes) = StateMachine.Apply(
            State,
            new Command($"r{_requests++}", Given.Now, "test") { Operations = operations }
        );
        Assert.IsType<Applied>(result);
        Assert.NotEmpty(changes); // a command that changes nothing is a busy loop in the making
        State = next;
        Removed.AddRange(changes.Where(change => change.After is null).Select(change => change.Key.Name));
        _woken.AddRange([.. changes.SelectMany(change => Work.Concerned(change, State)).Except(_woken)]);
    }

    void Settle()
    {
        while (_woken is [var work, ..])
        {
            _woken.RemoveAt(0);
            var plan = work.Controller == Controller.Garbage ? Decide(work) : Plan.Nothing;
            if (!plan.IsEmpty)
                Apply(plan.Operations);
            if (plan.NextCheck <= Given.Now)
                _woken.Add(work);
            Assert.InRange(_requests, 0, 1000);
        }

        Assert.DoesNotContain(Work.All(State), work => work.Controller == Controller.Garbage && !Decide(work).IsEmpty);
    }
}
