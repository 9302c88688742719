using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Events;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Events;

namespace Orchestrator.Reconcile.Tests.Events;

public sealed class EventWritesTests
{
    static readonly Occurrence BackOff = new(Given.Pod("web"), "kubelet", EventView.Warning, "BackOff", "again")
    {
        Time = Given.Now,
    };

    static readonly ClusterState Empty = Given.State(new Namespace { Metadata = new ObjectMeta { Name = "default" } });

    [Fact]
    public void Repeats_are_folded_and_expire_an_hour_after_the_last()
    {
        var later = BackOff with { Time = Given.Now.AddMinutes(30) };
        var state = Record(Record(Empty, BackOff, BackOff), later, BackOff with { Message = "other" });
        var folded = Assert.Single(Views(state), each => each.Message == "again");
        Assert.Equal((3, Given.Now, later.Time), (folded.Count, folded.FirstSeen, folded.LastSeen));

        Assert.Empty(EventWrites.Expire(state, Given.Now.AddMinutes(59)));
        Assert.Single(EventWrites.Expire(state, Given.Now.AddMinutes(61)));
        Assert.Equal(2, EventWrites.Expire(state, Given.Now.AddMinutes(91)).Count());
    }

    [Fact]
    public void A_new_object_of_the_same_name_has_its_own_Events()
    {
        var again = BackOff.Subject with { Metadata = BackOff.Subject.Metadata with { Uid = "new" } };
        var views = Views(Record(Record(Empty, BackOff), BackOff with { Subject = again }));
        Assert.Equal(2, views.Count);
        Assert.Single(views, each => each.IsAbout(again));
    }

    [Fact]
    public void Long_names_and_messages_are_cut()
    {
        var view = Views(
                Record(
                    Empty,
                    BackOff with
                    {
                        Subject = Given.Pod(new string('a', 253)),
                        Message = "x" + string.Concat(Enumerable.Repeat("😀", 900)),
                    }
                )
            )
            .Single();
        Assert.InRange(view.Stored.Name.Length, 200, 253);
        Assert.Equal(1023, view.Message.Length);
    }

    [Theory]
    [InlineData("1999-01-01T00:00:00Z")]
    [InlineData("2999-01-01T00:00:00Z")]
    [InlineData("never")]
    public void A_clients_Event_lives_an_hour_whatever_time_it_names(string time)
    {
        var json =
            $$"""{"apiVersion":"v1","kind":"Event","metadata":{"name":"own","namespace":"default"},"lastTimestamp":"{{time}}"}""";
        var state = Given.After(Empty, new Plan([new Create(ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json)))]));
        Assert.Empty(EventWrites.Expire(state, Given.Now.AddMinutes(59)));
        Assert.Single(EventWrites.Expire(state, Given.Now.AddMinutes(60)));
    }

    [Fact]
    public void Beyond_the_limit_the_oldest_go()
    {
        var state = ClusterState.Of(
            Enumerable
                .Range(1, EventWrites.MaxStored + 2)
                .Select(i => new Unstructured("v1", "Event")
                {
                    Metadata = new ObjectMeta
                    {
                        Name = $"e{i}",
                        Namespace = "default",
                        ResourceVersion = $"{i}",
                        CreationTimestamp = Given.Now,
                    },
                })
        );
        Assert.Equal(["e1", "e2"], EventWrites.Expire(state, Given.Now).Select(each => ((Delete)each).Key.Name));
    }

    [Fact]
    public void An_object_gets_a_burst_and_then_one_in_an_interval_and_its_warnings_count_apart()
    {
        var limiter = new EventLimiter();
        var normal = BackOff with { Type = EventView.Normal };
        Assert.Equal(EventLimiter.Burst, Taken(normal, Given.Now));
        Assert.Equal(EventLimiter.Burst, Taken(BackOff, Given.Now));
        limiter.Prune(Given.Now);
        Assert.Equal(2, Taken(normal, Given.Now + 2 * EventLimiter.Interval));

        int Taken(Occurrence occurrence, DateTimeOffset now) =>
            Enumerable.Range(0, 100).Count(_ => limiter.TryTake(occurrence, now));
    }

    static ClusterState Record(ClusterState state, params Occurrence[] occurrences) =>
        Given.After(state, new Plan(EventWrites.Record(state, occurrences, new Ids((int)state.Revision))));

    static List<EventView> Views(ClusterState state) =>
        [.. state.All<Unstructured>(TransientKinds.Event).Select(each => new EventView(each))];
}
