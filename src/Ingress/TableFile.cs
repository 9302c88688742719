using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;

namespace Orchestrator.Ingress;

/// <summary>The last table on disk, so that an ingress that starts while no server answers has something to go by. One that holds TLS keys is encrypted.</summary>
sealed partial class TableFile(IngressOptions options, ILogger<TableFile> log)
{
    const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    string KeyPath => options.KeyFile ?? options.TableFile + ".key";

    public RouteTable? Read()
    {
        if (options.TableFile is not { } path || !File.Exists(path)) return null;
        try
        {
            var content = File.ReadAllBytes(path);
            var table = RouteTable.Parser.ParseFrom(FileEncryption.Decrypt(content, KeyPath));
            if (table.Certificates.Count > 0 && !FileEncryption.IsEncrypted(content)) Keep(table); // an earlier release wrote it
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
            var content = table.Certificates.Count > 0 ? FileEncryption.Encrypt(table.ToByteArray(), KeyPath) : table.ToByteArray();
            var fresh = path + ".new";
            File.Delete(fresh);
            using (FileStream file = new(fresh, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = OwnerOnly })) file.Write(content);
            File.Move(fresh, path, overwrite: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Trouble(path, failure.Message);
        }
    }

    [LoggerMessage(3012, LogLevel.Warning, "{Path}, the last table of routes, is of no use: {Problem}")]
    partial void Trouble(string path, string problem);
}
