using System.Diagnostics;
using System.Formats.Tar;
using System.Text;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;

namespace Orchestrator.Cli.Commands.Administration.Hosts;

/// <summary>
/// Runs deploy/host.sh as root through the system's ssh. The remote command is constant: scripts, arguments and secrets
/// travel in a tar archive on standard input.
/// </summary>
sealed class Ssh(string? configFile, CancellationToken token)
{
    /// <summary>Precedes the script's output, since login scripts may print too.</summary>
    const string OutputMark = "--orch-output--";

    const int ErrorLines = 20;

    static readonly string[] Scripts = ["host.sh", "provision.sh"];

    // Parallel sessions can't share a terminal for prompts, and a rebooting host must not hang one.
    static readonly string[] Options =
    [
        "-T",
        "-oBatchMode=yes",
        "-oConnectTimeout=30",
        "-oServerAliveInterval=10",
        "-oRemoteCommand=none",
        "-oClearAllForwardings=yes",
    ];

    /// <param name="files">Small files, by name. They stay in the host's memory.</param>
    /// <param name="uploads">Paths of large local files.</param>
    /// <returns>Standard output.</returns>
    public async Task<string> RunAsync(
        string destination,
        IEnumerable<string> arguments,
        Dictionary<string, byte[]>? files = null,
        IEnumerable<string>? uploads = null,
        TimeSpan? timeout = null
    )
    {
        using var process = Start("--", destination, RemoteCommand(uploads is null ? "/run" : "/var/cache"));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(timeout ?? Timeout.InfiniteTimeSpan);
        using var stop = limit.Token.Register(process.Kill);
        var (output, error) = (
            process.StandardOutput.ReadToEndAsync(token),
            process.StandardError.ReadToEndAsync(token)
        );
        string? sendFailure = null;
        try
        {
            await SendAsync(process.StandardInput.BaseStream, arguments, files ?? [], uploads ?? []);
        }
        catch (IOException failure)
        {
            sendFailure = failure.Message;
        }

        await process.WaitForExitAsync(token);
        token.ThrowIfCancellationRequested();
        if (limit.IsCancellationRequested)
            throw new CliException(
                "no response within --timeout: the login hangs, or another run is changing this host"
            );
        var result = (await output).Split(OutputMark + "\n", 2).ElementAtOrDefault(1);
        if (process.ExitCode == 0 && result is not null)
            return result;
        var reason = ReasonOf(arguments.First(), result, await error)
            ?? sendFailure
            ?? $"ssh exited with {process.ExitCode}";
        throw result is not null && process.ExitCode == 255
            ? new SshDisconnectedException(reason)
            : new CliException(reason + (result is null ? Hint(reason, destination) : ""));
    }

    /// <summary>Only checks report on standard output. That of other commands may hold the configuration or a key.</summary>
    public static string? ReasonOf(string command, string? output, string error)
    {
        var lines = (command == "check" ? $"{output}\n{error}" : error).Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
        );
        return lines.Length == 0 ? null : string.Join("\n  ", lines.TakeLast(ErrorLines));
    }

    /// <summary>A TCP connection from the host to an endpoint.</summary>
    public SshTunnel Tunnel(string destination, string endpoint, Action<string> onError) =>
        new(Start("-W", endpoint, "--", destination), onError);

    public static string Quote(string word) => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    // One line in single quotes, which every login shell passes on unchanged.
    static string RemoteCommand(string parent) =>
        $"""sh -c '[ "$(id -u)" = 0 ] || set -- sudo -n; exec "$@" sh -c "d=\$(mktemp -d {parent}/orch.XXXXXX) || exit; cd \$d && tar -xmf - && sh ./run \$0; s=\$?; rm -rf \$d; exit \$s" "$SSH_CONNECTION"'""";

    static string Hint(string reason, string destination) =>
        reason.Contains("Host key verification", StringComparison.Ordinal)
            ? $"\n  Connect once with `ssh {destination}`, and check its host key."
        : reason.Contains("Permission denied (", StringComparison.Ordinal)
            ? "\n  The login must work without a prompt; load your key with ssh-add."
        : reason.Contains("sudo:", StringComparison.Ordinal)
            ? "\n  Log in as root, or as a user with passwordless sudo."
        : "";

    async Task SendAsync(
        Stream input,
        IEnumerable<string> arguments,
        Dictionary<string, byte[]> files,
        IEnumerable<string> uploads
    )
    {
        await using var closing = input;
        await using var tar = new TarWriter(input, leaveOpen: true);
        foreach (var script in Scripts)
            await AddAsync(script, typeof(Ssh).Assembly.GetManifestResourceStream($"deploy/{script}")!); // Cli.csproj embeds it
        foreach (var (name, content) in files)
            await AddAsync(name, new MemoryStream(content));
        foreach (var path in uploads)
            await AddAsync(Path.GetFileName(path), File.OpenRead(path));

        // Last, so that an interrupted upload runs nothing.
        var run =
            $"echo {OutputMark}\nexport SSH_ADDRESS=\"$3\"\nexec sh host.sh {string.Join(' ', arguments.Select(Quote))}\n";
        await AddAsync("run", new MemoryStream(Encoding.UTF8.GetBytes(run)));

        async Task AddAsync(string name, Stream content)
        {
            await using (content)
                await tar.WriteEntryAsync(
                    new UstarTarEntry(TarEntryType.RegularFile, name)
                    {
                        DataStream = content,
                        Mode = DurableFile.OwnerOnly,
                    },
                    token
                );
        }
    }

    Process Start(params string[] arguments)
    {
        string[] config = configFile is null ? [] : ["-F", configFile];
        try
        {
            return ExternalProgram.Start(["ssh", .. config, .. Options, .. arguments]);
        }
        catch (IOException failure)
        {
            throw new CliException($"can't run ssh; install OpenSSH's client: {failure.Message}");
        }
    }
}

/// <summary>The connection was lost after the script had started.</summary>
sealed class SshDisconnectedException(string message) : CliException(message);
