using System.CommandLine;
using System.Net;
using Orchestrator.Contracts;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.Daemon.Commands;

/// <summary><c>--vip</c>. The parser checks its form, so that <c>orchd config check</c> does too.</summary>
static class VipOption
{
    public static Option<IPAddress?> Create() =>
        new("--vip")
        {
            Description =
                "a virtual IP for the API and the ingress: a free address of the servers' subnet, which one live server holds; the same on all servers",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (
                    IPAddress.TryParse(SubjectAltNames.Normalize(text), out var address)
                    && !address.IsIPv4MappedToIPv6
                    && !LocalAddresses.Contain(address)
                )
                    return address;
                result.AddError(
                    $"--vip \"{text}\" is not a unicast IP address; give one such as 10.0.0.100, without prefix length or port"
                );
                return null;
            },
        };
}
