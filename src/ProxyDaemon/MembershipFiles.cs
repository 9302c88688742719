using System.Collections;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;

namespace Orchestrator.ProxyDaemon;

/// <summary>
/// The servers and this machine's certificate, as the daemon keeps them on disk. They are checked before each
/// connection, which is how renewals, a new CA and new servers reach the ingress.
/// </summary>
sealed class MembershipFiles(string directory, Uri? ownServer, Serilog.ILogger log) : IReadOnlyList<Uri>
{
    const string ServersFile = "servers";

    CredentialFiles _credentials = new(directory);
    KnownServers _servers = new(Path.Combine(directory, ServersFile), ownServer);
    string _stamp = "";

    public int Count => _servers.Count;

    public Uri this[int index] => _servers[index];

    public void Secure(SocketsHttpHandler handler)
    {
        try
        {
            Reload();
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            log.Warning(
                "The ingress keeps its certificate and list of servers, because {Directory} can't be read: {Problem}",
                directory,
                unreadable.Message
            );
        }

        _credentials.Secure(handler);
    }

    public IEnumerator<Uri> GetEnumerator() => _servers.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    void Reload()
    {
        var stamp = string.Join(
            ' ',
            new DirectoryInfo(directory).EnumerateFiles().Select(file => $"{file.Name} {file.LastWriteTimeUtc.Ticks}")
        );
        if (stamp == _stamp)
            return;
        if (new CredentialFiles(directory) is { Known: not null } credentials)
            _credentials = credentials;
        if (new KnownServers(Path.Combine(directory, ServersFile), ownServer) is { Count: > 0 } servers)
            _servers = servers;
        _stamp = stamp;
    }
}
