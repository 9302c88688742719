using System.Diagnostics;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>restic failed. The message has no credentials.</summary>
sealed class ResticException(string message, int exitCode) : IOException(message)
{
    /// <summary>From restic 0.17 on. Earlier versions tell these cases apart only by their text.</summary>
    const int NoRepository = 10,
        LockFailed = 11;

    public bool IsMissingRepository =>
        exitCode == NoRepository
        || (Has("unable to open config file") && (Has("does not exist") || Has("no such file or directory")));

    public bool IsLocked => exitCode == LockFailed || Has("repository is already locked");

    bool Has(string text) => Message.Contains(text, StringComparison.Ordinal);
}

/// <summary>Runs restic on one repository. It gets its credentials in its environment, and none of the agent's.</summary>
/// <param name="scratch">A directory for root alone.</param>
sealed class Restic(BackupRepository repository, string scratch)
{
    /// <summary>
    /// Interrupts restic when its input closes. One that outlived the agent would go on reading a directory which the
    /// next agent deletes, and save that as a snapshot.
    /// </summary>
    const string Script = """
        command -v restic >/dev/null || { echo 'it is not installed; install the package restic' >&2; exit 127; }
        exec 3<&0
        (read -r _ <&3 || kill -INT $$) >/dev/null 2>&1 &
        exec restic "$@" </dev/null 3<&-
        """;

    const int ErrorLines = 4,
        MaxLineLength = 300;

    /// <summary>How long an interrupted restic may take to remove its lock.</summary>
    static readonly TimeSpan InterruptTimeout = TimeSpan.FromSeconds(10);

    static readonly string[] Inherited =
    [
        "PATH",
        "HTTP_PROXY",
        "HTTPS_PROXY",
        "NO_PROXY",
        "SSL_CERT_FILE",
        "SSL_CERT_DIR",
    ];

    /// <param name="onLine">Gets each line of its output.</param>
    /// <exception cref="ResticException">It failed.</exception>
    public async Task RunAsync(
        IReadOnlyList<string> arguments,
        CancellationToken cancel,
        Func<string, Task>? onLine = null,
        string? directory = null
    )
    {
        var authority = Path.Combine(PrivateDirectory.Make(scratch), $"{Guid.NewGuid():N}.crt");
        try
        {
            string[] trust = repository.CaCertificate.Length > 0 ? ["--cacert", authority] : [];
            if (trust.Length > 0)
                await File.WriteAllTextAsync(authority, repository.CaCertificate, cancel);
            using var process = Start(["--no-cache", .. trust, .. arguments], directory ?? scratch);
            var errors = LastErrorsAsync(process.StandardError);
            try
            {
                while (await process.StandardOutput.ReadLineAsync(cancel) is { } line)
                    await (onLine?.Invoke(line) ?? Task.CompletedTask);
                await process.WaitForExitAsync(cancel);
            }
            finally
            {
                await EndAsync(process);
            }

            if (process.ExitCode != 0)
                throw new ResticException($"restic {arguments[0]} failed: {await errors}", process.ExitCode);
        }
        finally
        {
            File.Delete(authority);
        }
    }

    Process Start(IEnumerable<string> arguments, string directory)
    {
        ProcessStartInfo start = new("/bin/sh", ["-c", Script, "restic", .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = directory,
        };
        var environment = start.Environment;
        foreach (var name in environment.Keys.Where(name => !Inherited.Contains(name.ToUpperInvariant())).ToList())
            environment.Remove(name);
        environment["HOME"] = scratch;
        environment["TZ"] = "UTC";
        environment["RESTIC_PROGRESS_FPS"] = "1";
        environment["RESTIC_REPOSITORY"] = $"{repository.Root}/{repository.Namespace}";
        environment["RESTIC_PASSWORD"] = repository.Password;
        environment["AWS_ACCESS_KEY_ID"] = repository.AccessKey;
        environment["AWS_SECRET_ACCESS_KEY"] = repository.SecretKey;
        environment["AWS_DEFAULT_REGION"] = repository.Region;
        return Process.Start(start) ?? throw new IOException("restic can't be started");
    }

    static async Task EndAsync(Process process)
    {
        try
        {
            if (process.HasExited)
                await process.StandardInput.WriteLineAsync(); // nothing is left to interrupt
            process.StandardInput.Close();
        }
        catch (IOException) when (process.HasExited)
        {
            // The script ended before it began to read.
        }

        using CancellationTokenSource limit = new(InterruptTimeout);
        await process.WaitForExitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!process.HasExited)
            process.Kill();
        await process.WaitForExitAsync();
    }

    async Task<string> LastErrorsAsync(StreamReader errors)
    {
        string[] secrets = [repository.Password, repository.AccessKey, repository.SecretKey];
        Queue<string> lines = new();
        while (await errors.ReadLineAsync() is { } line)
        {
            line = secrets
                .Where(each => each.Length > 0)
                .Aggregate(line, (text, secret) => text.Replace(secret, "***"));
            if (line.Trim().Length > 0)
                lines.Enqueue(string.Concat(line.Trim().Where(letter => !char.IsControl(letter)).Take(MaxLineLength)));
            if (lines.Count > ErrorLines && !lines.Peek().Contains("already locked", StringComparison.Ordinal))
                lines.Dequeue();
        }

        return string.Join("; ", lines.Take(ErrorLines));
    }
}
