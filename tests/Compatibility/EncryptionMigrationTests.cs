using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Ingress;
using Orchestrator.Ingress.Feed;
using Orchestrator.Model.History;
using Orchestrator.Model.State;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Orchestrator.Testing;

namespace Orchestrator.Compatibility;

/// <summary>The plaintext Secrets in the files of a release without encryption go away, and nothing else does.</summary>
public sealed class EncryptionMigrationTests : IDisposable
{
    const string Password = "throwaway";
    const string TlsKey = "PRIVATE KEY-----";

    static readonly Release Plaintext = new("8d8d701");

    readonly ReleaseFiles _files = Plaintext.Extract();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task The_store_is_encrypted_once_its_server_runs_this_release()
    {
        var options = await MoveToLoopbackAsync();
        await using (var store = await OpenAsync(options))
        {
            using var peers = new PeerClients(new CredentialFiles(_files["data/pki"]));
            using var loop = new EncryptionLoop(
                store,
                peers,
                new ControlPlaneOptions("s1", options.Members[0].Peer),
                TimeProvider.System,
                NullLogger<EncryptionLoop>.Instance
            );
            Assert.Null(store.ActiveKeyId);
            Assert.NotEmpty(await SecretScanner.FindAsync(Password, options.DataDirectory));
            Assert.NotEmpty(await SecretScanner.FindAsync(TlsKey, options.DataDirectory));

            var moved = ServerInfo.All(store.Current).Single() with { Raft = $"{store.Self}" };
            await store.WriteAsync(
                new Command("upgrade", Plaintext.RecordedAt, "test") { Operations = [moved.Put(store.Current)!] }
            );
            await loop.StartAsync(default);
            await Eventually.HoldsAsync(
                () => store is { ActiveKeyId: not null, HasObsoleteFiles: false },
                "the migration"
            );
            await loop.StopAsync(default);
        }

        Assert.Empty(await SecretScanner.FindAsync(Password, options.DataDirectory));
        Assert.Empty(await SecretScanner.FindAsync(TlsKey, options.DataDirectory));
        await using var reopened = await OpenAsync(options);
        var (revision, earlier) = _files.Earlier;
        Assert.Empty(JsonLoss.Between(_files.Objects, OfflineCluster.ObjectsOf(reopened.Current)));
        Assert.Empty(
            JsonLoss.Between(earlier, OfflineCluster.ObjectsOf(reopened.StateAt(new PointInTime(revision, null))))
        );
    }

    [Fact]
    public async Task A_plaintext_backup_is_restored_into_an_encrypted_store()
    {
        Assert.NotEmpty(await SecretScanner.FindAsync(Password, _files["backup"]));

        await OfflineStore.RestoreAsync(_files["backup"], _files.Store("restored"), default);

        Assert.Empty(await SecretScanner.FindAsync(Password, _files["restored"]));
    }

    [Fact]
    public async Task The_agent_encrypts_its_cache_without_a_server_and_survives_a_missing_key()
    {
        var directory = _files["data/agent/pods"];
        List<string> problems = [];
        Assert.NotEmpty(await SecretScanner.FindAsync(Password, directory));

        var before = Load("key");

        Assert.Empty(await SecretScanner.FindAsync(Password, directory));
        Assert.Empty(Load("lost"));
        Assert.Equal(before, Load("key"));
        Assert.EndsWith($"is missing from {_files["lost"]}", Assert.Single(problems), StringComparison.Ordinal);

        List<string> Load(string key) =>
            [
                .. new PodJournal(directory, keyFile: _files[key])
                    .LoadContents(problems.Add)
                    .Select(each => $"{OfflineCluster.ToJson(each)}"),
            ];
    }

    [Fact]
    public async Task The_ingress_encrypts_its_table_without_a_server_and_survives_a_missing_key()
    {
        var path = _files["data/routes"];
        Assert.NotEmpty(await SecretScanner.FindAsync(TlsKey, path));

        var before = Read("key");

        Assert.Empty(await SecretScanner.FindAsync(TlsKey, path));
        Assert.Null(Read("lost"));
        Assert.Equal(before, Read("key"));

        RouteTable? Read(string key) =>
            new TableFile(
                new IngressOptions("test", new(0, 0), []) { TableFile = path, KeyFile = _files[key] },
                NullLogger<TableFile>.Instance
            ).Read();
    }

    static Task<ClusterStore> OpenAsync(StoreOptions options) =>
        ClusterStore.OpenAsync(
            options,
            _ => throw new InvalidOperationException("there is no other server"),
            TimeProvider.System,
            NullLoggerFactory.Instance,
            default
        );

    /// <summary>The recorded address is not one of this machine.</summary>
    async Task<StoreOptions> MoveToLoopbackAsync()
    {
        using var free = new TcpListener(IPAddress.Loopback, 0);
        free.Start();
        var self = (IPEndPoint)free.LocalEndpoint;
        var options = _files.Store() with
        {
            RaftEndpoint = self,
            Members = [new(self, new Uri($"https://{self}"))],
            HistoryAge = TimeSpan.MaxValue,
        };
        File.Delete(RaftStateLog.MembersPath(options));
        await MemberFile.CreateAsync(RaftStateLog.MembersPath(options), [self], default, long.MaxValue);
        return options;
    }
}
