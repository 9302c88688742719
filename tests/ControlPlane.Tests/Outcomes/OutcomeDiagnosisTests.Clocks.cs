using Orchestrator.Model.Outcomes;

namespace Orchestrator.ControlPlane.Tests.Outcomes;

public sealed partial class OutcomeDiagnosisTests
{
    [Theory]
    [InlineData(DependencyChecks.ClockJump, "back by 30d")]
    [InlineData(DependencyChecks.ClockSkew, "30s behind server n1")]
    public void A_wrong_clock_is_an_alert(string check, string message)
    {
        _outcomes.Add(
            new("n2", check)
            {
                ConsecutiveFailures = 1,
                SinceFailure = TimeSpan.Zero,
                Message = message,
            }
        );
        AssertOneAlert("DependencyFailing Node n2", message);
    }
}
