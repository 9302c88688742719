using Orchestrator.Load.Running;

namespace Orchestrator.Load.Tests;

static class Answers
{
    /// <summary>Fails with all there is to know of a run in which not every request was answered as it should be.</summary>
    /// <param name="most">For a run that may go on for longer than planned.</param>
    public static void AssertAllGood(Recording recording, int count, int? most = null)
    {
        Assert.True(recording.Failed == 0, string.Join('\n', recording.Statuses.Select(status => $"{status.Value} x {status.Key}")
            .Append($"in the seconds {string.Join(", ", recording.Seconds.Index().Where(second => second.Item.Failed > 0).Select(second => second.Index))}")
            .Append($"99 % were answered within {recording.Percentile(99):0} ms") // what takes longer than a pod's grace is cut off rightly
            .Concat(recording.Complaints)));
        Assert.InRange(recording.Count, count, most ?? count);
    }
}
