using CsCheck;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>A log on a disk beside a list in memory, through whatever leaders send, with the power cut now and then.</summary>
public sealed class RaftLogProperties : IAsyncLifetime, IDisposable
{
    const int SegmentBytes = 4096;

    readonly TempDirectory _temp = new();
    LossyDisk _disk = null!; // made before any test
    int _logs;

    enum Step { Append, Replace, Lead, Commit, Snapshot, Reopen, CutPower }

    public async Task InitializeAsync() => _disk = await LossyDisk.MakeAsync(_temp["disk"], "32M");

    public Task DisposeAsync() => _disk.RemoveAsync();

    public void Dispose() => _temp.Dispose();

    [Fact]
    public Task It_has_what_it_has_acknowledged_and_nothing_else() =>
        Gen.Select(Gen.Enum<Step>(), Gen.Int[0, 5], Gen.Int[0, 3000]).Array[1, 30].SampleAsync(RunAsync, iter: Cases.Or(10, 25), threads: 1);

    async Task RunAsync((Step Step, int Count, int Bytes)[] steps)
    {
        var directory = Path.Combine(_temp["disk"], $"member-{_logs++}");
        var log = new LoneLog(directory, SegmentBytes);
        List<string> model = [];
        var (term, committed, snapshot) = (1, 0, 0);
        try
        {
            foreach (var (step, count, bytes) in steps)
            {
                var text = $"{model.Count}-{new string('x', bytes)}";
                switch (step)
                {
                    case Step.Append or Step.Replace:
                        var kept = step == Step.Append ? model.Count : int.Max(committed, model.Count - count);
                        if (step == Step.Replace) term++;
                        string[] entries = [.. Enumerable.Repeat($"{term}:{text}", count + 1)];
                        await log.FollowAsync(kept + 1, entries);
                        model = [.. model[..kept], .. entries];
                        break;
                    case Step.Lead:
                        model.Add($"{++term}:{text}");
                        await log.LeadAsync(model[^1]);
                        await log.CommitAsync(committed = model.Count);
                        break;
                    case Step.Commit:
                        await log.CommitAsync(committed = int.Min(model.Count, committed + count));
                        break;
                    case Step.Snapshot:
                        snapshot = committed += count + 1;
                        if (snapshot > model.Count || bytes % 2 == 0) model = [.. Enumerable.Repeat($"{++term}:", snapshot)];
                        await log.InstallAsync(snapshot, LoneLog.Entry(model[snapshot - 1]).Term);
                        break;
                    default:
                        if (step == Step.CutPower) await _disk.KeepAsync();
                        await log.DisposeAsync();
                        if (step == Step.CutPower) await _disk.ComeBackAsync();
                        log = new LoneLog(directory, SegmentBytes);
                        Assert.InRange(log.Log.Committed, snapshot, committed);
                        break;
                }

                Assert.Equal(model[snapshot..], await log.ReadAsync());
            }
        }
        finally
        {
            await log.DisposeAsync();
            Directory.Delete(directory, recursive: true);
        }
    }
}
