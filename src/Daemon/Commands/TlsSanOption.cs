using System.CommandLine;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.Daemon.Commands;

/// <summary><c>--tls-san</c>. The parser checks its values, so that <c>orchd config check</c> finds bad ones too.</summary>
static class TlsSanOption
{
    public static Option<string[]> Create() =>
        new("--tls-san")
        {
            Description =
                "another DNS name or IP address at which kubectl reaches this server, such as a load balancer's; repeatable",
            CustomParser = result =>
            {
                string[] names =
                [
                    .. result.Tokens.SelectMany(token => token.Value.Split(',', StringSplitOptions.TrimEntries)),
                ];
                if (names.FirstOrDefault(name => SubjectAltNames.Normalize(name) is null) is { } bad)
                    result.AddError(
                        $"--tls-san \"{bad}\" is not a DNS name or an IP address; give one such as api.example.com, without scheme or port"
                    );
                else if (names.Length > SubjectAltNames.MaxExtra)
                    result.AddError($"--tls-san takes at most {SubjectAltNames.MaxExtra} names");
                return names;
            },
        };
}
