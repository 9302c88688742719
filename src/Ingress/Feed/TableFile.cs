using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;

namespace Orchestrator.Ingress.Feed;

/// <summary>The last table on disk, so that an ingress that starts while no server answers has something to go by. One that holds keys or password hashes is encrypted.</summary>
sealed partial class TableFile(IngressOptions options, ILogger<TableFile> log)
{
    string KeyPath => options.KeyFile ?? options.TableFile + ".key";

    public RouteTable? Read()
    {
        if (options.TableFile is not { } path || !File.Exists(path)) return null;
        try
        {
            var content = File.ReadAllBytes(path);
            var table = RouteTable.Parser.ParseFrom(FileEncryption.Decrypt(content, KeyPath));
            if (HasSecrets(table) && !FileEncryption.IsEncrypted(content)) Keep(table); // an earlier release wrote it
            return table;
        }
        catch (Exception bad) when (bad is IOException or UnauthorizedAccessException or InvalidProtocolBufferException)
        {
            Trouble(path, bad.Message);
            return null;
        }
    }

    public void Keep(RouteTable table)
    {
        if (options.TableFile is not { } path) return;
        try
        {
            var content = HasSecrets(table) ? FileEncryption.Encrypt(table.ToByteArray(), KeyPath) : table.ToByteArray();
            DurableFile.Replace(path, content, DurableFile.OwnerOnly);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Trouble(path, failure.Message);
        }
    }

    static bool HasSecrets(RouteTable table) => table.Certificates.Count > 0
        || table.Routes.Any(route => route.Access is not null) || table.Backends.Any(backend => backend.Tls is not null);

    [LoggerMessage(3012, LogLevel.Warning, "Cannot read or write the route cache {Path}: {Problem}")]
    partial void Trouble(string path, string problem);
}
