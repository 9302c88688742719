using System.Text.RegularExpressions;
using Orchestrator.Testing;

namespace Orchestrator.Architecture;

/// <summary>The framework's own ways to connect have no fallback between addresses, and other proxy rules.</summary>
public sealed class DialerRuleTests
{
    static readonly (string Path, string Text)[] Sources =
    [
        .. from file in Directory.EnumerateFiles(RepoRoot.Below("src"), "*.cs", SearchOption.AllDirectories)
        let path = Path.GetRelativePath(RepoRoot.Below("src"), file)
        where !Regex.IsMatch(path, "^Contracts/Dialing/|/obj/")
        select (path, File.ReadAllText(file)),
    ];

    [Fact]
    public void Only_the_dialer_resolves_names_and_chooses_proxies() =>
        Assert.Empty(
            Matching(
                    @"\bDns\.GetHost(Addresses|Entry)|\b(DefaultProxy|I?WebProxy|HttpClientHandler|ClientWebSocket|AddHttpClient)\b"
                        + @"|new TcpClient|(new HttpClient|HttpClient \w+ = new)\s*(\(\)|\{)"
                        + @"|[sS]ocket\.Connect(Async)?\([^;]*(Host|DnsEndPoint)"
                )
                .Select(each => each.Path)
                .Except([
                    "ControlPlane/Network/LoopbackRelay.cs", // to this server's own address
                    "NodeAgent/Cri/SpdyConnection.cs", // to containerd, on this machine
                ])
        );

    [Fact]
    public void No_HTTP_handler_connects_by_itself() =>
        Assert.Empty(
            from source in Matching(@"new SocketsHttpHandler|SocketsHttpHandler \w+(\(\))? =>? new")
            where !source.Text.Contains(".CreateHandler(")
            where !(source.Text.Contains("UseProxy = false") && source.Text.Contains("ConnectCallback ="))
            select source.Path
        );

    static IEnumerable<(string Path, string Text)> Matching(string pattern) =>
        Sources.Where(each => Regex.IsMatch(each.Text, pattern));
}
