using System.Net;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>A DNS server that an issuer names.</summary>
/// <param name="Host">A name, or an IP address without brackets.</param>
public sealed record NameserverAddress(string Host, int Port)
{
    internal const string Form = "HOST or HOST:PORT";

    const int DnsPort = 53;

    /// <summary>Null if it is not <see cref="Form"/>.</summary>
    public static NameserverAddress? Parse(string text) =>
        IPEndPoint.TryParse(text, out var literal)
            ? new($"{literal.Address}", literal.Port > 0 ? literal.Port : DnsPort)
            : text.ToLowerInvariant().Split(':') switch
            {
                [var host] when IsName(host) => new(host, DnsPort),
                [var host, var port] when IsName(host) && ushort.TryParse(port, out var number) && number > 0 => new(
                    host,
                    number
                ),
                _ => null,
            };

    public override string ToString() => Host.Contains(':') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    static bool IsName(string host) => SpecReader.IsObjectName(host.EndsWith('.') ? host[..^1] : host);
}
