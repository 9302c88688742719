using System.Globalization;
using System.Net;

namespace Orchestrator.Contracts.Dialing;

/// <summary>One entry of NO_PROXY. As in curl and Go, names are not resolved to compare them with ranges.</summary>
sealed record NoProxyRule(string Domain, IPNetwork? Range, int? Port)
{
    public static NoProxyRule Parse(string entry)
    {
        int? port = null;
        var colon = entry.LastIndexOf(':');
        if (
            colon > 0
            && (entry[colon - 1] == ']' || entry.IndexOf(':') == colon)
            && ushort.TryParse(entry.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var number)
        )
            (entry, port) = (entry[..colon], number);
        return new(entry.Trim('.'), RangeOf(entry), port);
    }

    public bool Matches(Uri url) =>
        (Port is null || Port == url.Port)
        && (
            Domain == "*"
            || (
                IPAddress.TryParse(url.IdnHost, out var address)
                    ? Range?.Contains(Dialer.Unmapped(address)) == true
                    : Covers(url.IdnHost) || Covers(url.Host)
            )
        );

    bool Covers(string host) =>
        Domain is ['*', '.', ..]
            ? host.TrimEnd('.').EndsWith(Domain[1..], StringComparison.OrdinalIgnoreCase)
            : $".{host.TrimEnd('.')}".EndsWith($".{Domain}", StringComparison.OrdinalIgnoreCase);

    static IPNetwork? RangeOf(string entry)
    {
        var parts = entry.Split('/', 2);
        if (!IPAddress.TryParse(parts[0], out var address))
            return null;
        var bytes = Dialer.Unmapped(address).GetAddressBytes();
        var length = (byte)(bytes.Length * 8);
        if (
            parts is [_, var text]
            && !(byte.TryParse(text, CultureInfo.InvariantCulture, out length) && length <= bytes.Length * 8)
        )
            return null;
        for (int bit = length; bit < bytes.Length * 8; bit++) // 10.1.2.3/8 means 10.0.0.0/8
            bytes[bit / 8] &= (byte)~(0x80 >> (bit % 8));
        return new(new(bytes), length);
    }
}
