using System.Globalization;
using System.Net;

namespace Orchestrator.Compose.Syntax;

/// <summary>One port of the short syntax <c>[[IP:]HOST:]CONTAINER[/PROTOCOL]</c>.</summary>
/// <param name="Published">A port or a range to choose from; empty for any.</param>
sealed record PortSyntax(string HostIp, string Published, int Target, string Protocol)
{
    /// <summary>Ports in one range. Each becomes an entry of the pod and of a Service.</summary>
    public const int MaxRange = 1024;

    /// <returns>The ports, or what is wrong.</returns>
    public static (IReadOnlyList<PortSyntax> Ports, string? Error) Parse(string text)
    {
        var parts = text.Split(':');
        var address = string.Join(':', parts.SkipLast(2)).Trim('[', ']');
        var host = parts.Length > 1 ? parts[^2] : "";
        var container = parts[^1].Split('/', 2);
        var protocol = container is [_, { Length: > 0 } given] ? given.ToLowerInvariant() : "tcp";
        if (address.Length > 0 && !IsAddress(address))
            return ([], $"\"{address}\" is not an IP address");
        if (protocol is not ("tcp" or "udp" or "sctp"))
            return ([], "the protocol must be tcp, udp or sctp");
        if (Range(container[0]) is not var (first, count) || first == 0 || (host.Length > 0 && Range(host) is null))
            return ([], $"\"{text}\" is not a port; write [[IP:]HOST:]CONTAINER[/PROTOCOL] with ports from 1 to 65535");
        if (count > MaxRange)
            return ([], $"a range may have {MaxRange} ports; use network_mode: host for more");
        var published = Range(host);
        if (count > 1 && published is { } range && range.Count != count)
            return ([], "the two port ranges differ in length");
        return ([.. Enumerable.Range(0, count).Select(i => new PortSyntax(address, At(i), first + i, protocol))], null);

        string At(int index) =>
            published is not var (start, length) ? ""
            : count == 1 && length > 1 ? host
            : $"{start + index}";
    }

    /// <summary>Of <c>80</c> or <c>8000-8010</c>; null for anything else.</summary>
    public static (int First, int Count)? Range(string text) =>
        text.Split('-', 2) is var ends && Port(ends[0]) is { } first && Port(ends[^1]) is { } last && last >= first
            ? (first, last - first + 1)
            : null;

    /// <summary>Stricter than <see cref="IPAddress"/>, which takes <c>80</c> and <c>1.2</c>.</summary>
    public static bool IsAddress(string text) =>
        IPAddress.TryParse(text, out var address)
        && (text.Contains(':', StringComparison.Ordinal) ? !text.AsSpan().ContainsAny("%[") : $"{address}" == text);

    static int? Port(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : null;
}
