using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.Tests.Nodes;

public sealed class LastSignTests
{
    static readonly TimeSpan Lease = TimeSpan.FromSeconds(3);
    static readonly LeaseObservation Fresh = new(Epoch: 0, Expired: false);

    [Fact]
    public void A_lease_counts_on_from_the_first_look_that_its_session_did_not_answer()
    {
        var sign = After((10, Silent(0.9)), (10.25, null), (11.5, null), (12.5, Fresh))!;
        Assert.False(sign.IsOverdue(Fresh, Lease, TimeSpan.FromSeconds(13.2)));
        Assert.True(sign.IsOverdue(Fresh, Lease, TimeSpan.FromSeconds(13.3)));
    }

    [Fact]
    public void A_node_that_was_silent_before_its_session_moved_gains_nothing_by_that() =>
        Assert.True(After((12, Silent(2)), (12.25, Fresh))!.IsOverdue(Fresh, Lease, TimeSpan.FromSeconds(13.1)));

    [Fact]
    public void Nothing_is_concluded_while_nobody_answers_or_once_the_node_is_heard_again()
    {
        var sign = After((10, Silent(0)), (10.25, null))!;
        Assert.False(sign.IsOverdue(null, Lease, TimeSpan.FromSeconds(60)));
        Assert.False(sign.IsOverdue(Silent(0), Lease, TimeSpan.FromSeconds(60)));
    }

    [Fact]
    public void A_new_leader_knows_of_no_sign() => Assert.Null(After((10, null), (11, Fresh)));

    static LeaseObservation Silent(double seconds) => new(Epoch: 7, Expired: false, Silent: TimeSpan.FromSeconds(seconds));

    static LastSign? After(params (double At, LeaseObservation? Seen)[] looks) =>
        looks.Aggregate((LastSign?)null, (known, look) => LastSign.After(known, look.Seen, TimeSpan.FromSeconds(look.At), TimeSpan.FromSeconds(look.At)));
}
