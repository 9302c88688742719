using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Outcomes;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Security;

/// <summary>
/// Keeps <c>admin.json</c> in the data directory: the context that root on this server's machine works with, written anew when its certificate has lived two thirds of its
/// life or is revoked, the roots are others, or the servers are.
/// </summary>
sealed partial class AdminFile(ClusterStore store, ClusterAuthority authority, ControlPlaneOptions options, TimeProvider clock, ILogger<AdminFile> log) : BackgroundService
{
    const string ContextName = "default";

    static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>For what the store does not signal: a deleted file, and the certificate's age.</summary>
    static readonly TimeSpan Resync = TimeSpan.FromSeconds(10);

    /// <summary>Kept, because parsing a key is costly.</summary>
    ((string, string, string) Pem, Credential Credential)? _parsed;

    TimeSpan MaxWait => options.CertificateLife / 20 < Resync ? options.CertificateLife / 20 : Resync;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (options.AdminFile is not { } path) return;
        var told = false;
        long? goodAt = null;
        try
        {
            for (; ; await Task.Delay(Pause, clock, stoppingToken))
            {
                if (goodAt is { } since) await store.ChangeAsync(since, static change => change.Key.Kind == Record.KindName, MaxWait, clock, stoppingToken);
                goodAt = null;
                var revision = store.Current.Revision;
                if (authority.Known is not { } record) continue;
                var servers = Servers();
                try
                {
                    if (!IsGood(path, record, servers)) Write(path, record, servers);
                    (told, goodAt) = (false, revision);
                }
                catch (Exception full) when (full is IOException or UnauthorizedAccessException)
                {
                    if (!told) NotWritten(path, full.Message); // and tried again
                    options.Outcomes.For(DependencyChecks.StateFiles, path, retention: Resync).Failed(full.Message);
                    told = true;
                }
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // Asked to stop.
        }
    }

    // This one first: it is asked from its own machine.
    List<string> Servers() =>
        [options.ApiAddress.Authority, .. ServerInfo.All(store.Current).Select(server => new Uri(server.Api).Authority).Where(each => each != options.ApiAddress.Authority)];

    bool IsGood(string path, AuthorityRecord record, List<string> servers)
    {
        try
        {
            if (!File.Exists(path) || Contexts.Parse(File.ReadAllText(path)).ByName.GetValueOrDefault(ContextName) is not { Certificate: { } certificate, Key: { } key, Roots: { } roots } context) return false;
            var pem = (certificate, key, roots);
            var credential = _parsed is { } known && known.Pem == pem ? known.Credential : Credential.FromPem(certificate, key, roots);
            _parsed = (pem, credential);
            return roots == record.RootsPem && servers.SequenceEqual(context.Servers) && !UserRecord.IsRevoked(store.Current, credential.Identity)
                && Credential.Judge(credential.Certificate, [record.Signer], out _) is not null && clock.GetUtcNow() < Renewal.Due(credential.Certificate, Renewal.Middle);
        }
        catch (Exception broken) when (broken is System.Text.Json.JsonException or System.Security.Cryptography.CryptographicException)
        {
            return false;
        }
    }

    void Write(string path, AuthorityRecord record, List<string> servers)
    {
        using var key = CredentialFiles.NewKey();
        var context = new Context(servers)
        {
            Certificate = authority.Sign(CredentialFiles.RequestFor(key), UserRecord.AdminIdentity(store.Current)),
            Key = key.ExportPkcs8PrivateKeyPem(),
            Roots = record.RootsPem,
        };
        new Contexts { CurrentContext = ContextName, ByName = new Dictionary<string, Context> { [ContextName] = context } }.Write(path);
        Written(path);
    }

    [LoggerMessage(EventIds.AdminWritten, LogLevel.Information, "Wrote the admin credentials for orch to {Path}")]
    partial void Written(string path);

    [LoggerMessage(EventIds.AdminNotWritten, LogLevel.Error, "Failed to write {Path}; will retry: {Problem}")]
    partial void NotWritten(string path, string problem);
}
