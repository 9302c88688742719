using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Ingress.Middleware;
using Orchestrator.Testing;

namespace Orchestrator.Ingress.Tests;

public sealed class AccessLogTests : IDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("access-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Each_request_has_a_line_without_its_secrets_also_one_that_is_refused()
    {
        var logs = Path.Combine(_directory.FullName, "access");
        await using var pod = await Pod.Named("web");
        await using (var ingress = await RunningIngress.StartAsync(Given.Table([Given.Prefix("web.example", "/")], Given.Backend("web", pod.Address)), options => options with { AccessLog = logs }))
        {
            using var answer = await ingress.SendAsync(HttpMethod.Get, "web.example", "/page?part=2", more: request =>
            {
                request.Headers.Add("Cookie", "session=secret-cookie");
                request.Headers.Add("Authorization", "Bearer secret-token");
                request.Headers.Add("User-Agent", "test/1");
            });
            Assert.Equal("404", await ingress.TextAsync("nobody.example", "/lost"));
            await Eventually.HoldsAsync(() => Lines(logs).Count(line => line.Contains("/page", StringComparison.Ordinal) || line.Contains("/lost", StringComparison.Ordinal)) == 2, "both lines are written");
        }

        var page = Lines(logs).Single(line => line.Contains("/page", StringComparison.Ordinal));
        foreach (var part in (string[])["127.0.0.1", "GET", "/page", "?part=2", "200", "web.example", "test/1"]) Assert.Contains(part, page, StringComparison.Ordinal);
        Assert.Contains("404", Lines(logs).Single(line => line.Contains("/lost", StringComparison.Ordinal)), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", string.Join('\n', Lines(logs)), StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(logs));
    }

    [Theory]
    [InlineData("GET /left HTTP/1.1\r\nHost: web.example\r\n\r\n")]
    [InlineData("POST /left HTTP/1.1\r\nHost: web.example\r\nContent-Length: 2\r\n\r\nhi")]
    public async Task A_client_that_leaves_before_it_is_answered_is_told_from_one_that_asked_wrongly(string request)
    {
        await using RawPod pod = new(static _ => ""); // says nothing
        await using var ingress = await RunningIngress.StartAsync(Given.Table([Given.Prefix("web.example", "/")], Given.Backend("web", pod.Address)), options => options with { AccessLog = _directory.FullName });
        using (TcpClient client = new(ingress.Address.Host, ingress.Address.Port))
        {
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request));
            await Eventually.HoldsAsync(() => !pod.Requests.IsEmpty, "the pod is asked");
        }

        var line = await Eventually.GetAsync(() => Lines(_directory.FullName).FirstOrDefault(), "the line is written");
        Assert.Contains(" /left - 499 ", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_disk_that_takes_nothing_holds_up_no_request_and_the_log_says_what_is_missing()
    {
        using AccessLog log = new(_directory.FullName, TimeProvider.System, NullLogger<AccessLog>.Instance);
        var answer = log.Use(static _ => Task.CompletedTask);
        for (var i = 0; i < AccessLog.MostWaiting + 5; i++) await answer(new DefaultHttpContext()); // nobody writes yet
        await log.StartAsync(CancellationToken.None);
        await Eventually.HoldsAsync(() => _directory.GetFiles() is [var file] && File.ReadAllText(file.FullName).EndsWith("#Remark: 5 lines are missing\n", StringComparison.Ordinal), "all is written");
        await log.StopAsync(CancellationToken.None);
        Assert.Equal(AccessLog.MostWaiting, Lines(_directory.FullName).Count);
    }

    [Fact]
    public async Task A_new_day_has_a_new_file_and_the_oldest_go()
    {
        string[] before = [.. Enumerable.Range(1, 9).Select(day => Path.Combine(_directory.FullName, $"access2020010{day}.0000.txt"))];
        foreach (var file in before) await File.WriteAllTextAsync(file, "");
        using AccessLog log = new(_directory.FullName, TimeProvider.System, NullLogger<AccessLog>.Instance);
        await log.StartAsync(CancellationToken.None);
        await log.Use(static _ => Task.CompletedTask)(new DefaultHttpContext());
        // Only the new file is read: an old one may go between being listed and being opened.
        await Eventually.HoldsAsync(() => Directory.GetFiles(_directory.FullName).Except(before).SelectMany(File.ReadLines).Any(static line => !line.StartsWith('#')), "the line is written");
        await log.StopAsync(CancellationToken.None);
        Assert.Equal(before[2..], _directory.GetFiles().Select(static file => file.FullName).Order(StringComparer.Ordinal).SkipLast(1));
    }

    internal static List<string> Lines(string directory)
    {
        List<string> lines = [];
        foreach (var file in Directory.GetFiles(directory))
        {
            using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            while (reader.ReadLine() is { } line)
            {
                if (!line.StartsWith('#')) lines.Add(line);
            }
        }

        return lines;
    }
}
