using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Orchestrator.StoreHost;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>
/// A store in a process of its own, to be paused and killed. Restarted on the same data directory it is the same member.
/// </summary>
sealed class StoreProcess : IAsyncDisposable
{
    const int SignalKill = 9;
    const int SignalContinue = 18;
    const int SignalStop = 19;

    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);
    static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(90); // seven members start slowly on a busy machine

    readonly string[] _arguments;
    readonly Lock _writing = new();
    readonly ConcurrentDictionary<string, Channel<string>> _answers = new();

    readonly StringBuilder _errors = new();

    Process? _process;
    Task _reading = Task.CompletedTask;
    int _last;

    // Its output has ended. One that is dying may still take a command then.
    volatile bool _silent;

    public StoreProcess(params string[] arguments) => _arguments = arguments;

    /// <summary>The command that the next start is run by, as one that enters a network namespace; empty for none.</summary>
    public IReadOnlyList<string> Inside { get; set; } = [];

    /// <summary>The member program, for the next start. ORCH_MEMBER names a build of it that starts faster.</summary>
    public IReadOnlyList<string> Program { get; set; } = Environment.GetEnvironmentVariable("ORCH_MEMBER") is { } built ? [built] : ["dotnet", typeof(StoreMemberProgram).Assembly.Location];

    /// <summary>How far its clock is off after the next start, see <see cref="WrongClock"/>; null for the machine's own.</summary>
    public string? Clock { get; set; }

    /// <summary>What the next start is told of a place in the store, see <see cref="ArmedFailpoint"/>; null for nothing.</summary>
    public string? Failpoint { get; set; }

    /// <summary>More for the environment of the next start.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>What it wrote to standard error.</summary>
    public string Errors
    {
        get
        {
            lock (_errors) return _errors.ToString();
        }
    }

    public bool Runs => _process is not null;

    public async Task StartAsync()
    {
        var ready = _answers.GetOrAdd("0", _ => Channel.CreateUnbounded<string>());
        string[] command = [.. Inside, .. Program, "store-member", .. _arguments];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["DOTNET_TieredPGO"] = "0"; // starts are many and short
        start.Environment["DOTNET_TC_CallCountThreshold"] = "4000"; // hexadecimal; likewise
        start.Environment["DOTNET_EnableWriteXorExecute"] = "0"; // likewise
        start.Environment["DOTNET_EnableDiagnostics_IPC"] = start.Environment["DOTNET_EnableDiagnostics_Debugger"] = "0"; // who is killed leaves their sockets behind
        if (Failpoint is { } failpoint) start.Environment[StoreMemberProgram.FailpointVariable] = failpoint;
        if (Clock is { } offset)
        {
            foreach (var (name, value) in WrongClock.Variables(offset)) start.Environment[name] = value;
        }

        foreach (var (name, value) in Variables) start.Environment[name] = value;
        _silent = false;
        _process = Process.Start(start)!;
        _reading = Task.WhenAll(ReadAsync(_process), ReadErrorsAsync(_process));
        try
        {
            await ready.Reader.ReadAsync().AsTask().WaitAsync(StartTimeout);
        }
        catch (Exception cause) when (cause is ChannelClosedException or TimeoutException)
        {
            // Standard output can end before standard error has been read.
            if (cause is ChannelClosedException) await _reading.WaitAsync(StartTimeout);
            throw new IOException($"the member did not start; it said: {Errors}", cause);
        }
    }

    /// <summary>Sends one command and returns its answer. "gone" when the process ended first.</summary>
    public async Task<string> AskAsync(string verb, string argument = "")
    {
        var answers = Send(verb, argument);
        try
        {
            return await answers.ReadAsync().AsTask().WaitAsync(AnswerTimeout);
        }
        catch (ChannelClosedException)
        {
            return "gone";
        }
    }

    /// <summary>Has a running server added. On a busy machine it may not have caught up in time: then the operator is told to try again.</summary>
    public Task AddAsync(int port) => Eventually.HoldsAsync(
        async () => await AskAsync("add", port.ToString(CultureInfo.InvariantCulture)) == "ok", $"the server of port {port} to be added", () => Errors);

    /// <summary>Sends one command that has many answers. They end when the process does.</summary>
    public ChannelReader<string> Send(string verb, string argument = "")
    {
        var number = Interlocked.Increment(ref _last).ToString(CultureInfo.InvariantCulture);
        var answers = _answers.GetOrAdd(number, _ => Channel.CreateUnbounded<string>());
        try
        {
            if (_process is not { } process || _silent) throw new IOException("not running");
            var line = $"{number} {verb} {argument}\n";
            lock (_writing)
            {
                process.StandardInput.Write(line);
                process.StandardInput.Flush();
            }
        }
        catch (Exception error) when (error is IOException or InvalidOperationException)
        {
            answers.Writer.TryComplete();
        }

        return answers.Reader;
    }

    /// <summary>Returns when it answers nobody any more. Until one of its threads gets a processor and takes the signal, the others go on.</summary>
    public void Pause()
    {
        Signal(SignalStop);
        Assert.True(SpinWait.SpinUntil(() => _process is not { HasExited: false } process || HasStoppedThread(process.Id), TimeSpan.FromMinutes(1)), "it does not stop");
    }

    public void Continue() => Signal(SignalContinue);

    /// <summary>Kills the process without a chance to say goodbye.</summary>
    public async Task KillAsync()
    {
        if (_process is not { } process) return;
        Signal(SignalKill);
        await process.WaitForExitAsync();
        if (process.StartInfo.Environment.ContainsKey("FAKETIME")) WrongClock.CleanUpAfter(process.Id);
        await _reading;
        process.Dispose();
        _process = null;
    }

    /// <summary>Sends the deadly signal only; <see cref="KillAsync"/> then waits.</summary>
    public void Strike() => Signal(SignalKill);

    public async ValueTask DisposeAsync() => await KillAsync();

    async Task ReadAsync(Process process)
    {
        while (await process.StandardOutput.ReadLineAsync() is { } said)
        {
            if (!said.EndsWith(StoreMemberProgram.EndOfAnswer)) continue;
            var line = said[..^1];
            var space = line.IndexOf(' ', StringComparison.Ordinal);
            if (_answers.TryGetValue(line[..space], out var answers)) answers.Writer.TryWrite(line[(space + 1)..]);
        }

        _silent = true;
        foreach (var number in _answers.Keys)
        {
            if (_answers.TryRemove(number, out var answers)) answers.Writer.TryComplete();
        }
    }

    async Task ReadErrorsAsync(Process process)
    {
        while (await process.StandardError.ReadLineAsync() is { } line)
        {
            lock (_errors) _errors.AppendLine(line);
        }
    }

    static bool HasStoppedThread(int process)
    {
        try
        {
            return Directory.EnumerateDirectories($"/proc/{process}/task").Any(thread => File.ReadAllText($"{thread}/stat").Contains(") T ", StringComparison.Ordinal));
        }
        catch (IOException)
        {
            return false; // it or one of its threads ended just now
        }
    }

    void Signal(int signal)
    {
        if (_process is { HasExited: false } process) Signals.Send(process.Id, signal); // one that was struck may end between the two
    }
}
