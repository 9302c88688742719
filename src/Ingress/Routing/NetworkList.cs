using System.Net;
using System.Runtime.CompilerServices;
using Google.Protobuf.Collections;
using Orchestrator.Contracts;

namespace Orchestrator.Ingress.Routing;

/// <summary>The address ranges of a table, each parsed once.</summary>
static class NetworkList
{
    static readonly ConditionalWeakTable<RepeatedField<string>, IPNetwork[]> Parsed = [];

    public static bool Have(this RepeatedField<string> ranges, IPAddress? address) =>
        ranges.Count > 0 && Parsed.GetValue(ranges, static texts => [.. texts.Select(IPNetwork.Parse)]).Have(address);

    public static bool Admit(this SourceRanges ranges, IPAddress? address) =>
        !ranges.Deny.Have(address) && (ranges.Allow.Count == 0 || ranges.Allow.Have(address));
}
