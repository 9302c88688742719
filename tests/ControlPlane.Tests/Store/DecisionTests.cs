using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Testing;
using Record = Orchestrator.Model.Meta.Record;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>A decision stands only if the leader whose state it saw still led.</summary>
public sealed class DecisionTests : IAsyncLifetime
{
    ScriptedLog _log = null!; // opened before any test
    ClusterStore _store = null!; // likewise
    int _decisions;

    public async Task InitializeAsync()
    {
        _store = await ScriptedLog.OpenStoreAsync(opened: log => _log = log);
        await _store.ReadAsync();
    }

    public async Task DisposeAsync() => await _store.DisposeAsync();

    [Fact]
    public async Task A_write_waits_for_no_barrier()
    {
        var (before, proposed) = (_log.Barriers, 0);
        _log.BeforeNextProposal = () => proposed = _log.Barriers;
        await _store.DecideAsync(WriteAsync);
        Assert.Equal((1, before), (_decisions, proposed));
    }

    [Fact]
    public async Task A_write_that_was_decided_in_an_ended_term_is_decided_again()
    {
        await _store.DecideAsync(basis =>
        {
            _log.Term = 2;
            return WriteAsync(basis);
        });
        Assert.Equal(["decision-2"], Names());
    }

    [Theory]
    [InlineData(true, "decision-1")]
    [InlineData(false, "decision-2")]
    public async Task A_write_that_is_in_flight_when_its_term_ends_is_done_once(bool survives, string written)
    {
        _log.BeforeNextProposal = () => _log.Term = 2;
        _log.Fates.Enqueue(survives ? ScriptedLog.Fate.AppliedButAnswerLost : ScriptedLog.Fate.LostBeforeApplied);
        Assert.IsType<Applied>(await _store.DecideAsync(WriteAsync));
        Assert.Equal([written], Names());
    }

    [Theory]
    [InlineData(1, "1")]
    [InlineData(2, "2")]
    public async Task A_rejection_stands_only_if_a_majority_confirms_its_term(long term, string standing)
    {
        var before = _log.Barriers;
        var rejection = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            _store.DecideAsync<int>(_ =>
            {
                _log.Term = term;
                throw new InvalidOperationException($"{++_decisions}");
            })
        );
        Assert.Equal(standing, rejection.Message);
        Assert.True(_log.Barriers > before);
    }

    Task<ApplyResult> WriteAsync(Basis basis)
    {
        var name = $"decision-{++_decisions}";
        Create create = new(
            new Record
            {
                Metadata = new() { Name = name, Uid = name },
            }
        );
        return basis.WriteAsync(new Command(name, DateTimeOffset.UnixEpoch, "test") { Operations = [create] });
    }

    IEnumerable<string> Names() => _store.Current.All<Record>(Record.KindName).Select(each => each.Name);
}
