using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>Encryption keys, and purging the past values of a Secret.</summary>
sealed partial class MaintenanceService
{
    /// <summary>No object has a longer name.</summary>
    const int MaxNameLength = 253;

    public override Task<RotateEncryptionKeyReply> RotateEncryptionKey(
        RotateEncryptionKeyRequest request,
        ServerCallContext context
    ) =>
        SavingKeys(async () =>
        {
            var (key, user) = (EncryptionKey.Generate(), context.User().Name);
            var revision = await KeyExchange.RotateAsync(store, peers, key, user, context.CancellationToken);
            Rotated(user, key.Id);
            return new RotateEncryptionKeyReply { Key = key.Id, Revision = revision };
        });

    public override Task<EncryptionKeys> ExchangeKeys(EncryptionKeys request, ServerCallContext context) =>
        SavingKeys(() =>
        {
            if (context.Caller() is not { Purpose: Purpose.Server })
                throw new RpcException(
                    new Status(StatusCode.PermissionDenied, "only servers exchange encryption keys")
                );
            store.SaveKeys(KeyExchange.KeysOf(request));
            return Task.FromResult(KeyExchange.ToMessage(store.Keys));
        });

    public override Task<PurgeSecretReply> PurgeSecret(PurgeSecretRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            if (!IsName(request.Namespace) || !IsName(request.Name))
                throw RpcErrors.Invalid(
                    $"a Secret's namespace and name have 1 to {MaxNameLength} characters each, and no slash"
                );
            await store.ReadAsync(context.CancellationToken);
            if (store.ActiveKeyId is null)
                throw Refused("nothing was purged: that needs encryption, which starts once all servers run");
            var (secret, user) = (
                new ResourceKey(Secret.KindName, request.Namespace, request.Name),
                context.User().Name
            );
            var (revision, versions) = await store.PurgeAsync(secret, user, context.CancellationToken);
            Purged(user, secret);
            return new PurgeSecretReply { Revision = revision, Versions = versions };
        });

    static bool IsName(string text) => text.Length is > 0 and <= MaxNameLength && !text.Contains('/');

    async Task<T> SavingKeys<T>(Func<Task<T>> call)
    {
        try
        {
            return await RpcErrors.Translated(call);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Refused($"server {options.ServerName} can't save the key: {failure.Message}");
        }
    }

    [LoggerMessage(2403, LogLevel.Information, "{User} rotated the encryption key; the new one is {Key}")]
    partial void Rotated(string user, string key);

    [LoggerMessage(2404, LogLevel.Information, "{User} purged the past values of {Secret}")]
    partial void Purged(string user, ResourceKey secret);
}
