using System.Diagnostics;
using Orchestrator.Contracts.Native;
using Orchestrator.Reconcile.Certificates;

namespace Orchestrator.ControlPlane.Acme;

/// <param name="Variables">They passed the provider's allow-list.</param>
/// <param name="Resolvers">None for those of the machine.</param>
sealed record LegoSettings(
    DnsSolver Solver,
    IReadOnlyDictionary<string, string> Variables,
    IReadOnlyList<string> Resolvers
);

/// <summary>Runs lego against a <see cref="ChallengeRelay"/>. It gets its credentials in its environment, and none of the daemon's.</summary>
sealed class Lego
{
    /// <summary>lego requires an address, and names directories after it. It reaches no CA.</summary>
    const string Email = "orchd@localhost";

    /// <summary>Kills lego and removes the account's key if its input closes, which happens when the daemon dies.</summary>
    const string Script = """
        command -v lego >/dev/null || { echo 'it is not installed; install the package lego on every server' >&2; exit 127; }
        exec 3<&0
        (read -r _ <&3 || { kill -KILL $$; rm -rf -- "$HOME"; }) >/dev/null 2>&1 &
        exec lego "$@" </dev/null 3<&- 2>&1
        """;

    static readonly string[] Inherited = ["SSL_CERT_FILE", "SSL_CERT_DIR"];

    /// <summary>The order holds up its queue meanwhile. The CA remembers the names that were validated until then.</summary>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromMinutes(15);

    public string? SearchPath { get; init; } = Environment.GetEnvironmentVariable("PATH");

    /// <param name="cleanupFailures">Gets the records that lego could not remove.</param>
    /// <returns>Why it ended. Even after a success that is an error, since the relay issues no certificate.</returns>
    public async Task<string> RunAsync(
        LegoSettings settings,
        ChallengeRelay relay,
        AccountKey key,
        List<string> cleanupFailures,
        CancellationToken token
    )
    {
        if (key.Algorithm == "ES512")
            throw new AcmeException("lego can't use a P-521 account key; name another Secret in privateKeySecretRef");
        var home = Directory.CreateTempSubdirectory("orchd-lego-").FullName; // mode 0700
        try
        {
            var keys = Directory.CreateDirectory(
                Path.Combine(home, "accounts", $"{relay.Directory.Host}_{relay.Directory.Port}", Email, "keys")
            );
            await File.WriteAllTextAsync(Path.Combine(keys.FullName, $"{Email}.key"), key.ToPem(), token);
            await File.WriteAllTextAsync(Path.Combine(home, "relay.crt"), relay.CertificatePem, token);
            using var process = Start(settings, relay, home);
            var output = new LegoOutput(settings.Solver.Provider, settings.Variables);
            var reading = Task.WhenAll(
                output.ReadAsync(process.StandardOutput),
                output.ReadAsync(process.StandardError)
            );
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
            limit.CancelAfter(TimeLimit);
            await process.WaitForExitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var hasExited = process.HasExited;
            await EndAsync(process);
            await reading;
            cleanupFailures.AddRange(output.CleanupFailures);
            token.ThrowIfCancellationRequested();
            return hasExited
                ? $"lego failed: {output.Cause ?? $"exit code {process.ExitCode}"}"
                : $"lego was stopped after {TimeLimit.TotalSeconds} s: {output.LastLine}";
        }
        finally
        {
            Directory.Delete(home, recursive: true);
        }
    }

    static async Task EndAsync(Process process)
    {
        process.Kill();
        await process.WaitForExitAsync();
        try
        {
            await using var input = process.StandardInput;
            await input.WriteLineAsync(); // nothing is left for the script to kill
        }
        catch (IOException)
        {
            // The script ended before it began to read.
        }
    }

    Process Start(LegoSettings settings, ChallengeRelay relay, string home)
    {
        string[] arguments =
        [
            $"--server={relay.Directory}",
            $"--path={home}",
            $"--email={Email}",
            "--accept-tos",
            $"--dns={settings.Solver.Provider.Name}",
            .. settings.Resolvers.Select(each => $"--dns.resolvers={each}"),
            .. settings.Solver.Wait is null ? [] : new[] { "--dns.disable-cp" },
            .. relay.Names.Select(each => $"--domains={each}"),
            "run",
        ];
        Dictionary<string, string?> variables = new(
            settings.Variables.Select(each => KeyValuePair.Create(each.Key, (string?)each.Value))
        )
        {
            ["PATH"] = SearchPath,
            ["HOME"] = home,
            ["LEGO_CA_CERTIFICATES"] = Path.Combine(home, "relay.crt"),
            ["LEGO_DISABLE_CNAME_SUPPORT"] = settings.Solver.FollowsCnames ? "false" : "true",
            ["AWS_EC2_METADATA_DISABLED"] = "true",
        };
        return ExternalProgram.StartIsolated(Script, ["lego", .. arguments], home, Inherited, variables);
    }
}
