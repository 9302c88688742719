using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>Backup: the state with every write acknowledged before the request, as one file.</summary>
sealed partial class MaintenanceService
{
    const int PartBytes = 256 * 1024;

    public override async Task Backup(BackupRequest request, IServerStreamWriter<BackupPart> responseStream, ServerCallContext context)
    {
        var token = context.CancellationToken;

        // Without a key, the one file must be enough to restore.
        var key = request.Key.IsEmpty ? null : KeyExchange.KeyOf(request.Key);
        var included = request.IncludeImages ? images : null;
        using var held = included?.HoldFiles();
        using var backup = await RpcErrors.Translated(() => store.ExportAsync(key, token, ClusterIdentity.Attach(gate.Credentials, key, clock.GetUtcNow())));
        if (backup.Encrypted && key is null) KeyIncluded();
        await using var content = included is not null
            ? await RpcErrors.Translated(() => included.OpenAsync(backup, token))
            : backup.Content;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[PartBytes];
        int read;
        while ((read = await RpcErrors.Translated(() => content.ReadAsync(buffer, token).AsTask())) > 0)
        {
            hash.AppendData(buffer, 0, read);
            await responseStream.WriteAsync(new BackupPart { Data = ByteString.CopyFrom(buffer, 0, read) }, token);
        }

        var summary = new BackupSummary { Revision = backup.Revision, Objects = backup.Objects, Encrypted = backup.Encrypted, Sha256 = ByteString.CopyFrom(hash.GetHashAndReset()) };
        (summary.Images, summary.ImagesIncluded) = (images?.CountTags(backup.State) ?? 0, included is not null);
        await responseStream.WriteAsync(new BackupPart { Summary = summary }, token);
    }

    [LoggerMessage(2405, LogLevel.Warning, "A backup includes its own key, so anyone who has the file can read its Secrets: the client passed --include-key")]
    partial void KeyIncluded();
}
