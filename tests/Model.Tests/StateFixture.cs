using System.Text;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Tests;

/// <summary>A state that commands reach through their encoding, as on every server.</summary>
sealed class StateFixture
{
    int _requests;

    public static DateTimeOffset Now { get; } = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public ClusterState State { get; private set; } = ClusterState.Empty;

    public bool Indexed { get; set; }

    public static Resource Parse(string json) => ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json));

    public Transition Apply(params Operation[] operations)
    {
        var command = new Command($"r{_requests++}", Now, "test") { Indexed = Indexed, Operations = operations };
        var transition = StateMachine.Apply(State, CommandReader.Read(ModelJson.Encode(command)));
        Assert.IsType<Applied>(transition.Result);
        State = transition.Next;
        return transition;
    }

    public ClusterState ThroughSnapshot() => ModelJson.Decode<Snapshot>(ModelJson.Encode(Snapshot.Of(State))).ToState();
}
