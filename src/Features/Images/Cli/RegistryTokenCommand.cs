using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary><c>orch image token</c>: what other clients need to log in to the cluster's registry.</summary>
static class RegistryTokenCommand
{
    public static Command Create(SharedOptions shared)
    {
        var ttl = new Option<string>("--ttl")
        {
            Description = "how long it is valid, such as 1h or 30d; at most as long as your certificate",
            DefaultValueFactory = _ => "24h",
        };
        var caFile = new Option<string>("--ca-file") { Description = "also write the cluster's CA certificate there" };
        var command = new Command(
            "token",
            "Print a password for the cluster's registry, for docker, podman, skopeo, crane or oras. "
                + "It has your rights to images and no others."
        )
        {
            ttl,
            caFile,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                CreateRegistryTokenRequest request = new()
                {
                    TtlSeconds = (long)Spans.Read(parsed.GetRequiredValue(ttl)).TotalSeconds,
                };
                if (request.TtlSeconds <= 0 || parsed.GetValue(caFile) is "")
                    throw new CliException("--ttl needs at least a second, and --ca-file a file name");
                using var cluster = shared.Connect(parsed);
                var reply = await cluster.CallRegistryAsync(client =>
                    client.CreateTokenAsync(request, cancellationToken: token)
                );
                if (parsed.GetValue(caFile) is { } path)
                {
                    new FileInfo(path).Directory?.Create();
                    await File.WriteAllTextAsync(path, reply.Roots, token);
                }

                Console.WriteLine(reply.Token);
                await Console.Error.WriteLineAsync(
                    $"For {cluster.Server.Authority} with any user name, "
                        + $"until {Times.Text(reply.ExpiresUnixSeconds * 1000)}."
                );
                return 0;
            }
        );
        return command;
    }
}
