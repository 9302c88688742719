using Call = Orchestrator.Faults.Linearizability.Operation<Orchestrator.Faults.Linearizability.RegisterInput, Orchestrator.Faults.Linearizability.RegisterOutput>;
using Orchestrator.Testing;

namespace Orchestrator.Faults.Linearizability;

/// <summary>The checker beside the definition itself (Herlihy and Wing 1990), which tries every order and shares no code with it.</summary>
public sealed class RandomHistoryTests
{
    const int Values = 3;

    static readonly int Histories = Cases.Or(2_000, 10_000);

    [Fact]
    public void It_agrees_with_a_trial_of_every_order_on_thousands_of_random_histories()
    {
        var linearizable = 0;
        for (var seed = 0; seed < Histories; seed++)
        {
            var history = Drawn(new Random(seed));
            var truth = HasOrder(history, held: null) ? Verdict.Linearizable : Verdict.NotLinearizable;
            Assert.Equal((seed, truth), (seed, Checker.Check(new Register(), history, TimeSpan.FromMinutes(1)).Verdict));
            if (truth is Verdict.Linearizable) linearizable++;
        }

        Assert.InRange(linearizable, Histories / 4, Histories * 3 / 4);
    }

    /// <summary>What clients see of a register that now and then jumps to another value, and leaves some of them without an answer.</summary>
    static List<Call> Drawn(Random random)
    {
        var history = new List<Call>();
        int? held = null;
        for (int client = 0, count = random.Next(4, 15); client < count; client++)
        {
            if (random.Next(3) == 0) held = random.Next(Values);
            var input = new RegisterInput((RegisterVerb)random.Next(3), random.Next(Values), random.Next(Values));
            (var output, held) = Done(input, held);
            var (call, back) = ((client * 100) - (2 * random.Next(100)), (client * 100) + (2 * random.Next(100)) + 1); // no call is at the time of a return
            history.Add(random.Next(8) == 0 ? new Call(client, call, Call.Never, input, null) : new Call(client, call, back, input, output));
        }

        return history;
    }

    static bool HasOrder(List<Call> left, int? held) => !left.Any(each => each.IsAnswered) || left.Any(next =>
        !left.Any(other => other.Return < next.Call)
        && Done(next.Input, held) is var (output, after) && (next.Output ?? output) == output
        && HasOrder([.. left.Where(other => other.Client != next.Client)], after));

    static (RegisterOutput Output, int? Held) Done(RegisterInput input, int? held) => input.Verb switch
    {
        RegisterVerb.Read => (new(held), held),
        RegisterVerb.Write => (new(), input.Value),
        RegisterVerb.Swap => held == input.Expected ? (new(Swapped: true), input.Value) : (new(), held),
    };
}
