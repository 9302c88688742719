using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>
/// The ACME server that lego talks to, on loopback: lego has no command that only publishes records. It hands lego the
/// challenges of the real order, and has the CA validate each when lego says that its record is there. So lego never
/// connects to a URL from a team's CA, sees no certificate's key, and one order can mix solvers.
/// </summary>
/// <param name="validate">Called for one challenge at a time, and not after a failure.</param>
sealed class ChallengeRelay(
    IReadOnlyList<PendingChallenge> challenges,
    AccountKey key,
    Func<PendingChallenge, CancellationToken, Task> validate
) : IAsyncDisposable
{
    const int MaxRequestBytes = 64 << 10,
        MaxConnections = 256;

    /// <summary>lego polls for a hundred times as many seconds.</summary>
    const string RetryAfter = "10";

    /// <summary>Below the 30 s that lego waits for a response.</summary>
    static readonly TimeSpan LongPoll = TimeSpan.FromSeconds(20);

    readonly X509Certificate2 _certificate = SelfSigned();
    readonly CancellationTokenSource _stop = new();
    readonly Task?[] _validations = new Task?[challenges.Count];
    readonly Lock _lock = new();
    Task _last = Task.CompletedTask;
    WebApplication? _server;

    public Uri Directory => new($"{Root}/directory");

    public string CertificatePem => _certificate.ExportCertificatePem();

    public IEnumerable<string> Names => challenges.Select(each => each.Name);

    string Root => _server?.Urls.First() ?? throw new InvalidOperationException("the relay is not started");

    public Task StartAsync(CancellationToken token)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.Limits.MaxRequestBodySize = MaxRequestBytes;
                kestrel.Limits.MaxConcurrentConnections = MaxConnections;
                kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(_certificate));
            });
        _server = builder.Build();
        _server.Run(ServeAsync);
        return _server.StartAsync(token);
    }

    /// <summary>Call it after lego has ended.</summary>
    /// <returns>Whether every challenge was validated.</returns>
    /// <exception cref="AcmeException">The CA refused one.</exception>
    public async Task<bool> FinishAsync()
    {
        await StopValidatingAsync();
        if (_last.IsFaulted)
            await _last;
        return Array.TrueForAll(_validations, each => each is { IsCompletedSuccessfully: true });
    }

    public async ValueTask DisposeAsync()
    {
        await StopValidatingAsync();
        if (_server is not null)
            await _server.DisposeAsync();
        _stop.Dispose();
        _certificate.Dispose();
    }

    static X509Certificate2 SelfSigned()
    {
        using var own = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=orchd", own, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        // Only one run of lego trusts it, so its validity need not depend on a clock.
        return request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1000));
    }

    static JsonObject Identifier(string name) => new() { ["type"] = "dns", ["value"] = name };

    static JsonObject Problem(string detail) =>
        new() { ["type"] = "urn:ietf:params:acme:error:unauthorized", ["detail"] = detail };

    async Task StopValidatingAsync()
    {
        await _stop.CancelAsync();
        Task last;
        lock (_lock)
            last = _last;
        await last.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    async Task ServeAsync(HttpContext context)
    {
        var response = context.Response;
        response.Headers["Replay-Nonce"] = $"{Guid.NewGuid():N}";
        var (status, body) = $"{context.Request.Path}".Split('/') switch
        {
            ["", "directory" or "nonce"] => (
                200,
                new JsonObject
                {
                    ["newNonce"] = $"{Root}/nonce",
                    ["newAccount"] = $"{Root}/account",
                    ["newOrder"] = $"{Root}/order",
                }
            ),
            _ when !await IsSignedAsync(context.Request) => (403, Problem("it is not signed with the account's key")),
            ["", "account"] => (201, new JsonObject { ["status"] = "valid" }),
            ["", "order"] => (201, Order()),
            ["", "authorization" or "challenge", var number]
                when int.TryParse(number, out var index) && index >= 0 && index < challenges.Count => (
                200,
                await PollAsync(context, index)
            ),
            // lego has removed its records by now, and exits on this error.
            _ => (403, Problem("orchd finalizes the order itself")),
        };
        (response.StatusCode, response.ContentType) = (status, "application/json");
        if (status == 201)
            response.Headers.Location = $"{Root}{context.Request.Path}";
        await response.WriteAsync(body.ToJsonString(), context.RequestAborted);
    }

    // Other processes of this machine can connect too.
    async Task<bool> IsSignedAsync(HttpRequest request)
    {
        try
        {
            var jws = await JsonNode.ParseAsync(request.Body, cancellationToken: request.HttpContext.RequestAborted);
            return jws is JsonObject
                && key.Verify(
                    Encoding.ASCII.GetBytes($"{jws["protected"]}.{jws["payload"]}"),
                    Base64Url.DecodeFromChars($"{jws["signature"]}")
                );
        }
        catch (Exception malformed) when (malformed is JsonException or FormatException)
        {
            return false;
        }
    }

    JsonObject Order() =>
        new()
        {
            ["status"] = "pending",
            ["identifiers"] = new JsonArray([.. Names.Select(Identifier)]),
            ["authorizations"] = new JsonArray([
                .. challenges.Select((_, index) => JsonValue.Create($"{Root}/authorization/{index}")),
            ]),
            ["finalize"] = $"{Root}/finalize",
        };

    async Task<JsonObject> PollAsync(HttpContext context, int index)
    {
        var isChallenge = context.Request.Path.StartsWithSegments("/challenge", StringComparison.Ordinal);
        Task? validation;
        lock (_lock)
        {
            if (isChallenge && _validations[index] is null)
                _validations[index] = _last = ValidateAsync(_last, challenges[index]);
            validation = _validations[index];
        }

        if (validation is not null)
            await validation
                .WaitAsync(LongPoll, context.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var status =
            validation is not { IsCompleted: true } ? "pending"
            : validation.IsCompletedSuccessfully ? "valid"
            : "invalid";
        var challenge = new JsonObject
        {
            ["type"] = "dns-01",
            ["url"] = $"{Root}/challenge/{index}",
            ["token"] = challenges[index].Token,
            ["status"] = status,
            ["error"] = status == "invalid" ? Problem("the CA did not validate it") : null,
        };
        context.Response.Headers.Link = $"<{Root}/authorization/{index}>;rel=\"up\"";
        context.Response.Headers.RetryAfter = RetryAfter;
        var name = challenges[index].Name;
        return isChallenge
            ? challenge
            : new()
            {
                ["status"] = status,
                ["identifier"] = Identifier(name.TrimStart('*', '.')),
                ["wildcard"] = name.StartsWith('*'),
                ["challenges"] = new JsonArray(challenge),
            };
    }

    async Task ValidateAsync(Task previous, PendingChallenge challenge)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _stop.Token.ThrowIfCancellationRequested();
        try
        {
            await validate(challenge, _stop.Token);
        }
        catch (OperationCanceledException timeout) when (!_stop.IsCancellationRequested)
        {
            throw new AcmeException(timeout.Message) { IsTemporary = true };
        }
    }

    /// <summary>The default lifetime would take the process's signals.</summary>
    sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
