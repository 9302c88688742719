using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Values;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>
/// On the leader, turns encryption on once all servers support it. On every server, erases the files that this, a key
/// rotation or a purge has made obsolete.
/// </summary>
sealed partial class EncryptionLoop(
    ClusterStore store,
    PeerClients peers,
    ControlPlaneOptions options,
    TimeProvider clock,
    ILogger<EncryptionLoop> log
) : BackgroundService
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);

    /// <summary>For local snapshots, which appear without a change of the store.</summary>
    static readonly TimeSpan Resync = TimeSpan.FromSeconds(30);

    // The same for every retry, so that failures don't fill the key files.
    EncryptionKey? _firstKey;

    bool CanEnable => store.ActiveKeyId is null;

    /// <summary>The API starts after this, so a new cluster has its key before its first Secret.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        if (CanEnable && store.IsSoleMember)
            await TryEnableAsync(cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var pause = Interval; ; )
        {
            var revision = store.Current.Revision;
            var succeeded =
                store.IsLeader && CanEnable ? await TryEnableAsync(stoppingToken) : await TryEraseAsync(stoppingToken);
            pause = succeeded ? Interval : Backoff.Next(pause, MaxBackoff);
            await Task.Delay(pause, clock, stoppingToken);

            // Keys, purges and servers' features are records; a Secret may have been proposed under the old key.
            // A follower that could enable keeps checking who leads.
            if (succeeded && !CanEnable && !store.HasObsoleteLog)
                await store.ChangeAsync(
                    revision,
                    static change => change.Key.Kind is Record.KindName or Secret.KindName,
                    Resync,
                    clock,
                    stoppingToken
                );
        }
    }

    async Task<bool> TryEnableAsync(CancellationToken token)
    {
        try
        {
            await store.ReadAsync(token); // a new leader may not have applied its predecessor's key yet
            if (!CanEnable)
                return true;
            _firstKey ??= EncryptionKey.Generate();
            await KeyExchange.RotateAsync(
                store,
                peers,
                _firstKey,
                ClusterStore.ServerAuthorPrefix + options.ServerName,
                token
            );
            Enabled(_firstKey.Id);
            return true;
        }
        catch (Exception failure)
            when (failure is RpcException or StoreUnavailableException or IOException or UnauthorizedAccessException)
        {
            token.ThrowIfCancellationRequested();
            NotEnabled(failure.Reason());
            return false;
        }
    }

    async Task<bool> TryEraseAsync(CancellationToken token)
    {
        try
        {
            await store.EraseObsoleteFilesAsync(token);
            return true;
        }
        catch (Exception failure) when (failure is StoreUnavailableException or IOException)
        {
            token.ThrowIfCancellationRequested();
            NotErased(failure.Message);
            return false;
        }
    }

    [LoggerMessage(2400, LogLevel.Information, "Secrets are encrypted from now on, with key {Key}")]
    partial void Enabled(string key);

    [LoggerMessage(2401, LogLevel.Warning, "Secrets are not encrypted yet; retrying: {Problem}")]
    partial void NotEnabled(string problem);

    [LoggerMessage(2402, LogLevel.Warning, "Files with old Secret data are not erased yet; retrying: {Problem}")]
    partial void NotErased(string problem);
}
