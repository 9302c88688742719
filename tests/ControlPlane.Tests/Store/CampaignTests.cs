using Microsoft.Extensions.Time.Testing;
using Orchestrator.Store.Raft;

namespace Orchestrator.ControlPlane.Tests.Store;

public sealed class CampaignTests
{
    readonly FakeTimeProvider _time = new();
    readonly Queue<double> _draws = new([0.5, 0.25]);
    readonly Campaign _campaign;

    public CampaignTests() =>
        _campaign = new(Milliseconds(1500), Milliseconds(400), Milliseconds(250), _time, _draws.Dequeue);

    [Fact]
    public async Task The_pre_votes_of_an_attempt_share_a_delay_and_the_next_attempt_draws_another()
    {
        var first = Wait();
        _time.Advance(Milliseconds(50));
        await EndsAfterAsync(150, first, Wait());

        _time.Advance(Milliseconds(1500));
        await EndsAfterAsync(100, Wait());
    }

    [Fact]
    public async Task A_member_yields_once_in_a_timeout_to_another_that_asks_first()
    {
        var waiting = Wait();
        _time.Advance(Milliseconds(100));
        _campaign.Yield(place: 0.25);
        _time.Advance(Milliseconds(50));
        _campaign.Yield(place: 0.25);
        await EndsAfterAsync(700, Wait());
        await waiting.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task A_member_yields_although_its_own_timeout_ends_later()
    {
        _campaign.Yield(place: 0.25);
        _time.Advance(Milliseconds(50));
        await EndsAfterAsync(700, Wait());
    }

    [Theory]
    [InlineData(0.2, 150)]
    [InlineData(0.8, 600)]
    public async Task Members_whose_pre_votes_cross_count_them_in_turn(double place, int milliseconds)
    {
        await EndsAfterAsync(200, Wait());
        Assert.True(_campaign.WaitToCountAsync(default).IsCompletedSuccessfully);
        _campaign.Yield(place);
        await EndsAfterAsync(milliseconds, _campaign.WaitToCountAsync(default));
    }

    [Fact]
    public async Task The_followers_of_a_leader_that_resigns_take_turns()
    {
        _campaign.Succeed(rank: 0);
        Assert.True(Wait().IsCompletedSuccessfully);
        _campaign.Succeed(rank: 2);
        await EndsAfterAsync(500, Wait());
    }

    [Fact]
    public async Task A_new_leader_ends_the_wait_and_the_attempt()
    {
        var waiting = Wait();
        _campaign.End();
        await waiting.WaitAsync(TimeSpan.FromMinutes(1));
        await EndsAfterAsync(100, Wait());
    }

    Task Wait() => _campaign.WaitAsync(TimeSpan.Zero, CancellationToken.None);

    async Task EndsAfterAsync(int milliseconds, params Task[] waits)
    {
        _time.Advance(Milliseconds(milliseconds - 1));
        Assert.DoesNotContain(waits, each => each.IsCompleted);
        _time.Advance(Milliseconds(1));
        await Task.WhenAll(waits).WaitAsync(TimeSpan.FromMinutes(1));
    }

    static TimeSpan Milliseconds(int count) => TimeSpan.FromMilliseconds(count);
}
