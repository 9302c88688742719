using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Middleware.Access;

/// <summary>HTTP basic authentication (RFC 7617).</summary>
sealed partial class BasicAuthenticator(ILogger<BasicAuthenticator> log)
{
    const string Scheme = "Basic ";

    /// <summary>Far above any real one. Hashing takes time in proportion.</summary>
    const int MaxCredentialBytes = 512;

    const int MaxVerified = 10_000;

    /// <summary>Hashes are slow on purpose, so guessing in one namespace gets half of the processors at most.</summary>
    internal FairLimiter Hashing { get; } = new(Math.Max(1, Environment.ProcessorCount / 2) + 1, queueLimit: 1000);

    /// <summary>For each hash, a keyed digest of the password that matched it: browsers send it with every request.</summary>
    readonly ConcurrentDictionary<string, byte[]> _verified = new();
    readonly byte[] _key = RandomNumberGenerator.GetBytes(32);

    /// <returns>False with the response set.</returns>
    public async Task<bool> PassesAsync(HttpContext context, BasicAuth policy)
    {
        if (Read(context.Request) is var (user, password) && policy.Users.TryGetValue(user, out var hash))
        {
            var digest = HMACSHA256.HashData(_key, password);
            if (_verified.TryGetValue(hash, out var known) && CryptographicOperations.FixedTimeEquals(known, digest))
                return true;
            using var turn = await Hashing.AcquireAsync(context.Entry().Namespace, context.RequestAborted);
            if (turn is null || Matches(context, hash, password) is not { } matches)
            {
                context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
                return false;
            }

            if (matches)
            {
                if (_verified.Count >= MaxVerified)
                    _verified.Clear();
                _verified[hash] = digest;
                return true;
            }
        }

        var realm = policy
            .Realm.Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal);
        context.Response.StatusCode = StatusCodes.Status401Unauthorized;
        // Header values are written as Latin-1, so this sends the realm's UTF-8.
        context.Response.Headers.WWWAuthenticate =
            $"Basic realm=\"{Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(realm))}\"";
        return false;
    }

    /// <summary>Null if this machine can't compute the hash.</summary>
    bool? Matches(HttpContext context, string hash, byte[] password)
    {
        var matches = PasswordHash.Matches(hash, password, SystemCrypt.Installed);
        if (matches is null)
            LogNoLibrary(log, context.Entry().Owner);
        return matches;
    }

    [LoggerMessage(
        3072,
        LogLevel.Error,
        "A login at Ingress {Ingress} gets 503: its password hash needs libcrypt.so.1 or libcrypt.so.2; install libxcrypt"
    )]
    private static partial void LogNoLibrary(ILogger log, string ingress);

    static (string User, byte[] Password)? Read(HttpRequest request)
    {
        Span<byte> bytes = stackalloc byte[MaxCredentialBytes];
        return
            request.Headers.Authorization is [{ } header]
            && header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            && Convert.TryFromBase64Chars(header.AsSpan(Scheme.Length), bytes, out var length)
            && bytes[..length].IndexOf((byte)':') is > 0 and var colon
            && !bytes[..length].Contains((byte)0)
            ? (Encoding.UTF8.GetString(bytes[..colon]), bytes[(colon + 1)..length].ToArray())
            : null;
    }
}
