using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Uplink;

namespace Orchestrator.NodeAgent.Tests.Session;

public sealed class ReportBoxTests
{
    readonly ReportBox _box = new();

    [Fact]
    public async Task What_comes_while_a_report_is_under_way_is_told_together_and_only_the_newest_of_each_pod()
    {
        Put("a", "1");
        await _box.NextAsync(0, default);
        var (first, sent) = _box.Since(0);
        Assert.Equal(["a1"], first.Select(Text));

        Put("a", "2");
        Put("b", "1");
        Put("a", "3");
        var next = _box.NextAsync(sent, default);
        Assert.False(next.IsCompleted);
        _box.Acknowledged(sent);
        await next.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(["b1", "a3"], _box.Since(sent).Reports.Select(Text));
    }

    [Fact]
    public async Task A_new_session_is_told_at_once_what_the_one_before_has_not_taken()
    {
        Put("a", "1");
        var (_, sent) = _box.Since(0);
        Put("b", "1");
        Assert.False(_box.NextAsync(sent, default).IsCompleted);
        await _box.NextAsync(0, default).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(["a1", "b1"], _box.Since(0).Reports.Select(Text));
    }

    void Put(string pod, string status) => _box.Put(pod, new PodReport { Uid = pod, Status = Google.Protobuf.ByteString.CopyFromUtf8(status) });

    static string Text(PodReport report) => report.Uid + report.Status.ToStringUtf8();
}
