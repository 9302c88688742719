using System.Text.Json;
using Orchestrator.Contracts.Native;

namespace Orchestrator.Oci.Client;

/// <summary>Runs a credential helper, such as docker-credential-ecr-login (docker/docker-credential-helpers).</summary>
static class CredentialProgram
{
    const int MaxOutputBytes = 1 << 20;

    /// <summary>A helper may have to ask its cloud provider.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <returns>Null if the helper has no login for the server.</returns>
    /// <exception cref="ImageException">It is not installed, failed or took too long.</exception>
    public static async Task<RegistryCredential?> GetAsync(string helper, string server, CancellationToken cancel)
    {
        var program = "docker-credential-" + helper;
        if (helper.Contains('/', StringComparison.Ordinal))
            throw Failed("has a slash in its name");
        try
        {
            var result = await ExternalProgram.RunAsync([program, "get"], Timeout, cancel, server, MaxOutputBytes);
            if (result.ExitCode == 0)
                return Parse(result.StandardOutput);
            var reason = result.Output;
            return reason.Contains("credentials not found", StringComparison.Ordinal)
                ? null
                : throw Failed($"exited with {result.ExitCode}: {reason[..Math.Min(reason.Length, 500)]}");
        }
        catch (IOException)
        {
            throw Failed("can't be started; install it in the PATH");
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            throw Failed("printed no JSON object with Username and Secret");
        }
        catch (TimeoutException)
        {
            throw Failed($"did not finish in {Timeout.TotalSeconds} s");
        }

        ImageException Failed(string how) => new(ImageFault.Unauthorized, $"credential helper {program} {how}");
    }

    static RegistryCredential? Parse(string output)
    {
        using var json = JsonDocument.Parse(output);
        return (
            DockerConfig.TextOf(json.RootElement, "Username"),
            DockerConfig.TextOf(json.RootElement, "Secret")
        ) switch
        {
            (_, null) => null,
            ("<token>", var token) => new RegistryCredential("", "") { IdentityToken = token },
            var (username, secret) => new RegistryCredential(username ?? "", secret),
        };
    }
}
