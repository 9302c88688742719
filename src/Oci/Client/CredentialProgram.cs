using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;

namespace Orchestrator.Oci.Client;

/// <summary>Runs a credential helper, such as docker-credential-ecr-login (docker/docker-credential-helpers).</summary>
static class CredentialProgram
{
    /// <summary>A helper may have to ask its cloud provider.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <returns>Null if the helper has no login for the server.</returns>
    /// <exception cref="ImageException">It is not installed, failed or took too long.</exception>
    public static async Task<RegistryCredential?> GetAsync(string helper, string server, CancellationToken cancel)
    {
        var program = "docker-credential-" + helper;
        if (helper.Contains('/', StringComparison.Ordinal))
            throw Failed("has a slash in its name");
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Timeout);
        using Process process = new();
        process.StartInfo = new ProcessStartInfo(program, ["get"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            process.Start();
            var output = process.StandardOutput.ReadToEndAsync(limit.Token);
            var errors = process.StandardError.ReadToEndAsync(limit.Token);
            Send(process.StandardInput, server);
            await Task.WhenAll(output, errors, process.WaitForExitAsync(limit.Token));
            if (process.ExitCode == 0)
                return Parse(await output);
            var reason = $"{await output} {await errors}".Trim();
            return reason.Contains("credentials not found", StringComparison.Ordinal)
                ? null
                : throw Failed($"exited with {process.ExitCode}: {reason[..Math.Min(reason.Length, 500)]}");
        }
        catch (Win32Exception)
        {
            throw Failed("can't be started; install it in the PATH");
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            throw Failed("printed no JSON object with Username and Secret");
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            cancel.ThrowIfCancellationRequested();
            throw Failed($"did not finish in {Timeout.TotalSeconds} s");
        }

        ImageException Failed(string how) => new(ImageFault.Unauthorized, $"credential helper {program} {how}");
    }

    static void Send(StreamWriter input, string server)
    {
        try
        {
            using (input)
                input.Write(server);
        }
        catch (IOException)
        {
            // It exited without reading. Its output and exit code decide.
        }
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
