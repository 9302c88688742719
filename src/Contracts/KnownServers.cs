using System.Collections;
using System.Text;

namespace Orchestrator.Contracts;

/// <summary>
/// Where the cluster's servers are, as this machine last heard it: kept in a file, so that it finds them again when the one it joined by is gone. Always at least what
/// it was first told; who reads it several times may see different lists.
/// </summary>
/// <param name="own">This machine's own, when it is a server: the shortest way, so the first to be asked.</param>
public sealed class KnownServers(string file, Uri? own = null) : IReadOnlyList<Uri>
{
    readonly Lock _access = new();
    bool _isWritten = true;
    volatile Uri[] _servers = Ordered(File.Exists(file) ? File.ReadAllLines(file).Where(IsAddress) : [], own);

    public int Count => _servers.Length;

    public Uri this[int index] => _servers[index];

    /// <summary>Replaces the list; an empty one is nobody's knowledge and changes nothing.</summary>
    /// <exception cref="IOException">It can't be written, which the next call tries again; the list is the new one all the same.</exception>
    public void Heard(IEnumerable<string> servers)
    {
        var heard = Ordered(servers, own);
        lock (_access)
        {
            if (heard.Length == 0 || (_isWritten && heard.SequenceEqual(_servers))) return;
            (_servers, _isWritten) = (heard, false);
            DurableFile.Replace(file, Encoding.UTF8.GetBytes(string.Concat(heard.Select(server => server.AbsoluteUri + "\n"))));
            _isWritten = true;
        }
    }

    // Any other server tells the whole list again, so a damaged line must not stop the start.
    static bool IsAddress(string line) => Uri.TryCreate(line, UriKind.Absolute, out var uri) && uri.Scheme is "https" or "http";

    static Uri[] Ordered(IEnumerable<string> servers, Uri? own)
    {
        var others = servers.Select(server => new Uri(server)).Where(server => server != own).OrderBy(server => server.AbsoluteUri, StringComparer.Ordinal);
        return own is null ? [.. others] : [own, .. others];
    }

    public IEnumerator<Uri> GetEnumerator() => ((IEnumerable<Uri>)_servers).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
