using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts.Dialing;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Outcomes;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Routes;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Authentication;

/// <summary>Verifies the ID tokens of an OpenID Connect provider. Its keys are fetched on first use.</summary>
public sealed partial class OidcTokens : IDisposable
{
    static readonly string[] Algorithms =
    [
        "RS256",
        "RS384",
        "RS512",
        "PS256",
        "PS384",
        "PS512",
        "ES256",
        "ES384",
        "ES512",
    ];

    /// <summary>Between two fetches that tokens cause: anyone can send one with an unknown key.</summary>
    static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(10);

    static readonly TimeSpan MaxKeyAge = TimeSpan.FromHours(1);

    readonly OidcOptions _options;
    readonly TimeProvider _clock;
    readonly ILogger _log;
    readonly OutcomeLog? _outcomes;
    readonly HttpClient _http;
    readonly Lock _lock = new();
    volatile OpenIdConnectConfiguration? _provider;
    (Task Done, long Started)? _fetch;

    public OidcTokens(
        OidcOptions options,
        TimeProvider clock,
        ILogger<OidcTokens> log,
        OutcomeLog? outcomes = null,
        ClusterStore? store = null
    )
    {
        (_options, _clock, _log, _outcomes) = (options, clock, log, outcomes);
        var dialer = Dialer.External with
        {
            IsInternal = address => store is not null && ClusterAddresses.Of(store.Current).Contains(address),
        };
        // Shorter than the request's timeout, whose error would not name a proxy.
        var handler = new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(9) };
        if (options.Roots is { } roots)
            handler.SslOptions.CertificateChainPolicy = OfflineChain.Policy(roots);
        _http = new HttpClient(dialer.CreateHandler(handler))
        {
            Timeout = TimeSpan.FromSeconds(10),
            MaxResponseContentBufferSize = 1 << 20,
        };
    }

    public string Issuer => _options.IssuerUrl;

    /// <summary>Google also issues tokens whose issuer lacks the scheme.</summary>
    public bool IsIssuer(string name) =>
        name == Issuer || (Issuer, name) is ("https://accounts.google.com", "accounts.google.com");

    public void Dispose() => _http.Dispose();

    /// <exception cref="ApiMachinery.Errors.ApiException">401.</exception>
    internal async Task<Caller> VerifyAsync(JsonWebToken token, CancellationToken cancel)
    {
        var isKnown = _provider?.SigningKeys.Any(key => key.KeyId == token.Kid) == true;
        var refreshed = RefreshAsync(isKnown ? MaxKeyAge : RefreshInterval);
        if (!isKnown)
            await refreshed.WaitAsync(cancel);
        var keys = _provider?.SigningKeys
            ?? throw Authorization.Unauthorized("the OIDC provider's keys can't be fetched; see the server's log");
        return UserOf(
            await Jwt.ValidateAsync(
                token,
                new()
                {
                    ValidIssuer = IsIssuer(token.Issuer) ? token.Issuer : Issuer,
                    ValidAudience = _options.ClientId,
                    IssuerSigningKeys = keys,
                    ValidAlgorithms = Algorithms,
                },
                _clock
            )
        );
    }

    // IdentityModel's ConfigurationManager refreshes in the background only, which fails the first token of a new key.
    Task RefreshAsync(TimeSpan maxAge)
    {
        lock (_lock)
        {
            if (_fetch is not var (done, started) || (done.IsCompleted && _clock.GetElapsedTime(started) >= maxAge))
                _fetch = (done = FetchAsync(), _clock.GetTimestamp());
            return done;
        }
    }

    async Task FetchAsync()
    {
        var outcome = _outcomes?.For(DependencyChecks.OidcKeys, ErrorText.Redact(Issuer), retention: 2 * MaxKeyAge);
        try
        {
            var address = $"{Issuer.TrimEnd('/')}/.well-known/openid-configuration";
            var provider = await OpenIdConnectConfigurationRetriever.GetAsync(
                address,
                new HttpDocumentRetriever(_http),
                CancellationToken.None
            );
            if (provider.SigningKeys.Count == 0)
                throw new IOException("its key set has no usable key");
            _provider =
                provider.Issuer == Issuer
                    ? provider
                    : throw new IOException($"its discovery document names the issuer \"{provider.Issuer}\"");
            outcome?.Succeeded();
        }
        catch (Exception failure) when (failure is IOException or ArgumentException or JsonException)
        {
            outcome?.Failed(ErrorText.Redact(failure.GetBaseException().Message));
            FetchFailed(Issuer, failure.GetBaseException().Message);
        }
    }

    Caller UserOf(JsonElement claims)
    {
        var isEmail = _options.UsernameClaim == "email";
        if (claims.Text(_options.UsernameClaim) is not { Length: > 0 } name)
            throw Authorization.Unauthorized($"the token has no claim \"{_options.UsernameClaim}\"");
        if (isEmail && claims.Field("email_verified") is { ValueKind: not JsonValueKind.True })
            throw Authorization.Unauthorized("the token's email address is not verified");
        foreach (var required in _options.RequiredClaims.Where(each => claims.Text(each.Name) != each.Value))
            throw Authorization.Unauthorized($"the token lacks the required value of claim \"{required.Name}\"");

        name = (_options.UsernamePrefix is "-" ? "" : _options.UsernamePrefix ?? (isEmail ? "" : $"{Issuer}#")) + name;
        // Without its groups the user would lose rights for no visible reason, and pass policies that restrict a group.
        if (
            _options.GroupsClaim is { } wanted
            && claims.Field(wanted) is null
            && (
                claims.Field("_claim_names")?.Field(wanted) is not null
                || (wanted == "groups" && claims.Field("hasgroups") is not null)
            )
        )
            throw Authorization.Unauthorized(
                $"the provider left claim \"{wanted}\" out of the token, usually because the user has too many groups; have it send only those assigned to this application"
            );
        var named =
            _options.GroupsClaim is not { } claim ? []
            : claims.Text(claim) is { } one ? [one]
            : claims.Texts(claim);
        string[] groups = [.. named.Select(group => _options.GroupsPrefix + group)];

        // Or anyone who can name a group at the provider could join system:masters.
        return groups.Append(name).Any(each => each.StartsWith("system:", StringComparison.Ordinal))
            ? throw Authorization.Unauthorized("the token names a user or group with the reserved prefix \"system:\"")
            : new Caller(name, [.. groups, Caller.Authenticated]);
    }

    [LoggerMessage(2100, LogLevel.Warning, "Failed to fetch the keys of OIDC provider {Issuer}: {Problem}")]
    partial void FetchFailed(string issuer, string problem);
}
