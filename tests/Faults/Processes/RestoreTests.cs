using System.Diagnostics;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Faults.Traffic;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.Faults.Processes;

/// <summary>A cluster is written to, backed up and destroyed, and new servers go on from the backup. ORCH_CASES says how often.</summary>
[Collection(ProcessTests.Name)]
public sealed class RestoreTests
{
    const int Objects = 10_000, AtOnce = 250;

    [Fact]
    public async Task New_servers_have_ten_thousand_objects_to_the_last_byte_at_a_later_revision_and_a_damaged_backup_is_refused()
    {
        using var temp = new TempDirectory();
        var (revision, content) = (0L, "");
        await using (var first = await StoreProcesses.StartAsync())
        {
            for (var from = 0; from < Objects; from += AtOnce) await WriteAsync(first, Verb.Create, from);
            await BackUpAsync(first);
        }

        for (var left = Cases.Or(1); left > 0; left--)
        {
            File.Copy(temp["backup"], temp["damaged"], overwrite: true);
            Bit.Flip(temp["damaged"], Random.Shared.NextInt64(new FileInfo(temp["damaged"]).Length));
            await Assert.ThrowsAsync<CorruptSnapshotException>(() => StoreProcesses.StartAsync(backup: temp["damaged"]));

            var restoring = Stopwatch.StartNew();
            await using var cluster = await StoreProcesses.StartAsync(backup: temp["backup"]);
            await cluster.LeaderAsync();
            foreach (var member in cluster.All) Assert.Equal(content, await member.AskAsync("content"));
            await WriteAsync(cluster, Verb.Put, Random.Shared.Next(Objects - AtOnce));
            Figures.Note("from a backup of 10,000 objects to the next write", restoring.Elapsed.TotalSeconds);
            Figures.Note("restores");
            await BackUpAsync(cluster);
        }

        async Task WriteAsync(StoreProcesses cluster, Verb verb, int from)
        {
            var write = new Transaction($"after.{revision}", [.. Enumerable.Range(from, AtOnce).Select(i => new Step(verb, $"o{i}", Random.Shared.GetHexString(256)))]);
            var reply = await Eventually.GetAsync(() => new ProcessMember("the first", cluster.All[0]).DoAsync(write), "an answer");
            Assert.True(reply.Revision > revision, $"{reply}, after {revision}");
            revision = reply.Revision;
        }

        async Task BackUpAsync(StoreProcesses cluster)
        {
            var member = cluster.All[Random.Shared.Next(cluster.All.Length)];
            content = await member.AskAsync("content");
            Assert.StartsWith($"{Objects} ", content, StringComparison.Ordinal);
            Assert.EndsWith($" {Objects}", await member.AskAsync("backup", temp["backup"]), StringComparison.Ordinal);
            await WriteAsync(cluster, Verb.Put, from: 0); // lost with the cluster, and its revision must not come again
        }
    }
}
