using System.Net;

namespace Orchestrator.Manifests.Validation;

/// <summary>Ranges of addresses, as policies and services name those who may connect.</summary>
static class AddressRanges
{
    /// <summary>The range that a text says; null for one that says none, which is found.</summary>
    public static IPNetwork? Read(Findings findings, string path, string text)
    {
        var good = IPNetwork.TryParse(text, out var range) && !text.Contains('%', StringComparison.Ordinal); // a link's name is of one machine only
        findings.Require(good, path, $"\"{text}\" must be a CIDR, such as 10.1.0.0/16 or fd00:1::/64");
        return good ? range : null;
    }
}
