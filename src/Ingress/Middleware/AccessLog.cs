using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orchestrator.Ingress.Middleware;

/// <summary>
/// A line for each request, in W3C's extended log format, which the usual tools read: when, from whom, for what, how it was answered and in how many milliseconds. Cookies and authorization
/// are not in it. Files are changed every day and when they are large, and the oldest go. No request waits for the disk: what that does not take is missing, and a remark says how much.
/// </summary>
sealed partial class AccessLog(string directory, TimeProvider clock, ILogger<AccessLog> log) : BackgroundService
{
    /// <summary>Lines that wait for the disk: more than come between two times of writing.</summary>
    internal const int MostWaiting = 10_000;

    /// <summary>Of a field: those that wait must not fill the memory, whatever clients send.</summary>
    const int MostOfField = 1024;

    const int FileBytes = 64 << 20, Files = 8;

    const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    const string Fields = "date time c-ip cs-method cs-uri-stem cs-uri-query sc-status time-taken cs-version cs-host cs(User-Agent) cs(Referer)";

    /// <summary>Lines of this time are written together.</summary>
    static readonly TimeSpan BetweenWrites = TimeSpan.FromMilliseconds(50);

    /// <summary>How soon a disk that took nothing is tried again.</summary>
    static readonly TimeSpan AfterTrouble = TimeSpan.FromSeconds(5);

    readonly Channel<string> _lines = Channel.CreateBounded<string>(new BoundedChannelOptions(MostWaiting) { SingleReader = true });

    long _missing;
    string? _file;

    /// <summary>For requests.</summary>
    public RequestDelegate Use(RequestDelegate next) => async context =>
    {
        var (when, begun) = (clock.GetUtcNow(), clock.GetTimestamp());
        var status = "-"; // where somebody throws, the server finds one later
        try
        {
            await next(context);
            status = context.Response.StatusCode.ToString(CultureInfo.InvariantCulture);
        }
        finally
        {
            if (!_lines.Writer.TryWrite(LineOf(context, when, status, clock.GetElapsedTime(begun)))) Interlocked.Increment(ref _missing);
        }
    };

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(directory, Private);
        return base.StartAsync(cancellationToken);
    }

    public override Task StopAsync(CancellationToken cancellationToken)
    {
        _lines.Writer.TryComplete();
        return base.StopAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // To the last line, also when asked to stop: only the pauses end then.
        while (await _lines.Reader.WaitToReadAsync(CancellationToken.None))
            await Task.Delay(await WriteAsync() ? BetweenWrites : AfterTrouble, clock, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    async Task<bool> WriteAsync()
    {
        StringBuilder text = new();
        var lines = 0;
        for (; _lines.Reader.TryRead(out var line); lines++) text.Append(line).Append('\n');
        var missing = Interlocked.Exchange(ref _missing, 0);
        if (missing > 0) text.Append(CultureInfo.InvariantCulture, $"#Remark: {missing} lines are missing\n");
        try
        {
            await File.AppendAllTextAsync(FileOf(clock.GetUtcNow()), text.ToString(), CancellationToken.None);
            return true;
        }
        catch (Exception trouble) // whatever it is: the ingress goes on without its log
        {
            Interlocked.Add(ref _missing, missing + lines);
            Unwritten(lines, trouble.Message);
            return false;
        }
    }

    /// <summary>The file of before, or a new one.</summary>
    string FileOf(DateTimeOffset now)
    {
        Directory.CreateDirectory(directory, Private); // somebody may have tidied up
        string[] files = [.. Directory.GetFiles(directory, "access*.txt").Order(StringComparer.Ordinal)];
        var today = Path.Combine(directory, $"access{now:yyyyMMdd}.");
        _file ??= files.LastOrDefault();
        if (_file?.StartsWith(today, StringComparison.Ordinal) == true && File.Exists(_file) && new FileInfo(_file).Length < FileBytes) return _file;
        foreach (var old in files.SkipLast(Files - 1)) File.Delete(old);
        _file = $"{today}{now:HHmmss}.txt";
        File.AppendAllText(_file, $"#Version: 1.0\n#Start-Date: {now:yyyy-MM-dd HH:mm:ss}\n#Fields: {Fields}\n");
        return _file;
    }

    static string LineOf(HttpContext context, DateTimeOffset when, string status, TimeSpan taken)
    {
        var (request, headers) = (context.Request, context.Request.Headers);
        return string.Join(' ', when.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture), Word(context.Connection.RemoteIpAddress?.ToString()), Word(request.Method), Word(request.Path.ToUriComponent()),
            Word(request.QueryString.Value), status, taken.TotalMilliseconds.ToString(CultureInfo.InvariantCulture), Word(request.Protocol), Word(headers.Host), Word(headers.UserAgent), Word(headers.Referer));
    }

    // A space ends a field, and one that is empty has a dash.
    static string Word(string? field)
    {
        var word = field?.Trim() ?? "";
        if (word.Length == 0) return "-";
        if (word.Length > MostOfField) word = word[..MostOfField];
        return !word.AsSpan().ContainsAnyInRange('\0', ' ') ? word : string.Create(word.Length, word, static (to, from) =>
        {
            for (var i = 0; i < to.Length; i++) to[i] = from[i] <= ' ' ? '+' : from[i];
        });
    }

    [LoggerMessage(3050, LogLevel.Warning, "Dropped {Lines} lines of the access log: {Problem}")]
    partial void Unwritten(int lines, string problem);
}
