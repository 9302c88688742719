using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Record = Orchestrator.Model.Meta.Record;

namespace Orchestrator.Compatibility;

/// <summary>The store and the backup of a release open with nothing lost.</summary>
public sealed class StoreTests
{
    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task Snapshot_and_log_hold_every_kind_and_every_object_as_the_release_printed_it(string name)
    {
        var release = new Release(name);
        using var files = release.Extract();
        var snapshot = new SnapshotDirectory(files["data/store/snapshots"]).Latest;
        Assert.NotNull(snapshot);

        var store = await files.OpenStoreAsync();

        release.AssertNoProblems(
            "its data directory reads differently.",
            JsonLoss.Between(files.Objects, OfflineCluster.ObjectsOf(store.State))
        );
        Assert.Empty(
            release
                .Lines("kinds.txt")
                .Select(line => line.Split(' ')[0])
                .Except(store.State.Objects.Where(kind => !kind.Value.IsEmpty).Select(kind => kind.Key))
        );
        Assert.True(
            OfflineStore.Inspect(snapshot.Path, new([files.Store().Keys!])).Revision < store.Revision,
            "No write came from the log."
        );
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public void Vote_and_members_are_read(string name)
    {
        using var files = new Release(name).Extract();
        var path = files["data/store/log/state"];

        VoteFile.Verify(path, hasChecksum: true);
        using var vote = new VoteFile(path, failure => throw failure);

        Assert.InRange(vote.Current.Term, 1, 1000); // a few elections; a misread term is zero or huge
        Assert.NotNull(vote.Current.For);
        Assert.Equal(IPEndPoint.Parse("10.88.0.1:6441"), Assert.Single(MemberFile.Read(files["data/store/members"])));
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task History_from_before_the_snapshot_is_kept(string name)
    {
        var release = new Release(name);
        using var files = release.Extract();
        var (revision, objects) = files.Earlier;
        var options = files.Store();
        var cluster = new ReplicatedCluster(
            options.HistoryRevisions,
            options.HistoryAge,
            options.HistoryBytes,
            options.Keys
        );

        var store = await files.OpenStoreAsync();
        SnapshotFile.Read(files["backup-of-store"], stream => cluster.Load(stream, store.LastIndex));

        release.AssertNoProblems(
            $"revision {revision} of its history reads differently.",
            JsonLoss.Between(
                objects.Where(HasHistory),
                OfflineCluster.ObjectsOf(cluster.History.StateAt(revision)).Where(HasHistory)
            )
        );

        // A snapshot has only the present Events and Leases.
        static bool HasHistory(JsonNode resource) => (string?)resource["kind"] is not ("Event" or "Lease");
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task A_store_restored_from_the_backup_has_every_object(string name)
    {
        var release = new Release(name);
        using var files = release.Extract();

        File.Delete(files["data/pki/secrets.keys"]); // as on a new machine
        await OfflineStore.RestoreAsync(
            files["backup"],
            files.Store("restored"),
            new([new(files["backup.key"])]),
            CancellationToken.None
        );
        var store = await files.OpenStoreAsync("restored");

        release.AssertNoProblems(
            "its backup restores differently.",
            JsonLoss.Between(files.Objects, OfflineCluster.ObjectsOf(store.State))
        );
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public async Task Records_of_the_CA_members_tokens_servers_and_vocabulary_are_read(string name)
    {
        var release = new Release(name);
        using var files = release.Extract();
        var state = (await files.OpenStoreAsync()).State;
        var authority = AuthorityRecord.Of(state);
        Assert.NotNull(authority);
        var server = Assert.Single(ServerInfo.All(state));
        var vocabulary = WordsRecord.Read(Assert.IsType<Record>(state.Find(WordsRecord.KeyOf(server.Words!))));

        release.AssertNoProblems(
            "its internal records read differently.",
            [
                .. Loss(state, "authority", [authority]),
                .. Loss(state, "member-", MemberRecord.All(state)),
                .. Loss(state, "token-", TokenRecord.All(state)),
                .. Loss(state, "server-", [server]),
            ]
        );
        Assert.Equal(server.Words, vocabulary.Id); // a hash of all that was read

        var credentials = new CredentialFiles(files["data/pki"]);
        var signer = authority.Signing(Convert.FromBase64String(credentials.ReadSecret("cluster.key")!));
        Assert.Equal(credentials.Current.RootDigests, signer.Digest);
        Assert.Equal(
            (Purpose.Server, server.Name),
            (credentials.Current.Identity.Purpose, credentials.Current.Identity.Name)
        );
    }

    static IEnumerable<string> Loss<T>(ClusterState state, string prefix, IEnumerable<T> parsed)
    {
        var stored = state
            .All<Record>(Record.KindName)
            .Where(record => record.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Select(record => JsonNode.Parse(record.Data))
            .ToArray();
        Assert.NotEmpty(stored);
        return JsonLoss.Between(new JsonArray(stored), JsonSerializer.SerializeToNode(parsed), prefix);
    }
}
