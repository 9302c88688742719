using System.Net;

namespace Orchestrator.Contracts.Dialing;

/// <summary>The value of one proxy variable: <c>[scheme://][user[:password]@]host[:port]</c>.</summary>
public sealed class ProxyServer
{
    const int SocksPort = 1080;

    readonly string _variable;

    internal ProxyServer(string variable, string value)
    {
        (_variable, Value) = (variable, value);
        var (scheme, rest) = value.Split("://", 2) is [var given, var after]
            ? (given.ToLowerInvariant(), after)
            : ("http", value);
        var at = rest.LastIndexOf('@'); // passwords are often left unescaped
        scheme = scheme == "socks5h" ? "socks5" : scheme; // the proxy resolves names in either case
        if (
            scheme is not ("http" or "https" or "socks4" or "socks4a" or "socks5")
            || !Uri.TryCreate($"{scheme}://{rest[(at + 1)..]}", UriKind.Absolute, out var url)
            || url.Host.Length == 0
        )
            return;
        (Url, IsValid) = (new UriBuilder(scheme, url.Host, url.Port < 0 ? SocksPort : url.Port).Uri, true);
        if (at > 0 && Array.ConvertAll(rest[..at].Split(':', 2), Uri.UnescapeDataString) is var login)
            Credential = new(login[0], login.ElementAtOrDefault(1));
    }

    /// <summary>Without credentials. A placeholder if the value is invalid.</summary>
    public Uri Url { get; } = new("http://proxy.invalid");

    /// <summary>Requests for an invalid proxy fail; they do not go out directly.</summary>
    public bool IsValid { get; }

    internal NetworkCredential? Credential { get; }

    internal string Value { get; }

    public override string ToString() =>
        IsValid ? $"the proxy {Url.Host}:{Url.Port} of {_variable}" : $"the proxy of {_variable}";
}
