using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Model.Values;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.NodeHost.Commands;

/// <summary>The options of an ingress behind a load balancer or CDN.</summary>
sealed class BalancerOptions
{
    const int MaxIdleSeconds = 86_400;
    const long MinMemoryBytes = 16 << 20;

    readonly Option<string?> _certificate = new("--ingress-default-cert")
    {
        Description =
            "a PEM certificate chain for clients whose server name is missing or has no certificate (default: self-signed)",
    };

    readonly Option<string?> _key = new("--ingress-default-key")
    {
        Description = "the PEM key of --ingress-default-cert, if it is in another file",
    };

    readonly Option<bool> _strictSni = new("--ingress-strict-sni")
    {
        Description = "reject TLS handshakes that would get the default certificate",
    };

    readonly Option<string?> _healthPath = new("--ingress-health-path")
    {
        Description =
            "the path of health checks by address, ahead of all routes (default: /healthz, unless a route has it)",
    };

    readonly Option<int?> _idleTimeout = new("--ingress-idle-timeout")
    {
        Description =
            "seconds until an idle client connection is closed; keep it above the load balancer's (default: 130)",
    };

    readonly Option<string?> _memory = new("--ingress-memory")
    {
        Description =
            "memory for the connections and requests of clients, such as 1Gi (default: an eighth of the machine's)",
    };

    public void AddTo(Command command)
    {
        foreach (var option in (Option[])[_certificate, _key, _strictSni, _healthPath, _idleTimeout, _memory])
            command.Options.Add(option);
    }

    /// <exception cref="StartException">An option is invalid.</exception>
    public BalancerSettings Read(ParseResult parsed)
    {
        BalancerSettings settings = new(
            parsed.GetValue(_certificate) is [_, ..] chain ? Path.GetFullPath(chain) : null,
            parsed.GetValue(_key) is [_, ..] key ? Path.GetFullPath(key) : null,
            parsed.GetValue(_strictSni),
            parsed.GetValue(_healthPath),
            parsed.GetValue(_idleTimeout),
            parsed.GetValue(_memory) is { } text ? BytesOf(text) : null
        );
        return ProblemOf(settings) is { } problem ? throw new StartException(problem) : settings;
    }

    long BytesOf(string text) =>
        Quantity.TryParse(text, out var amount) && amount.Units >= MinMemoryBytes
            ? amount.Units
            : throw new StartException($"{_memory.Name} {text}: must be a quantity of at least 16Mi");

    string? ProblemOf(BalancerSettings settings) =>
        settings switch
        {
            { IdleSeconds: < 1 or > MaxIdleSeconds } =>
                $"{_idleTimeout.Name} must be from 1 to {MaxIdleSeconds} seconds",
            { HealthPath: { } path } when !path.StartsWith('/') || path.AsSpan().ContainsAny("?#% ") =>
                $"{_healthPath.Name} must be a plain path, such as /healthz",
            { CertificateFile: null, KeyFile: not null } => $"{_key.Name} needs {_certificate.Name}",
            { CertificateFile: not null, StrictSni: true } => $"use either {_certificate.Name} or {_strictSni.Name}",
            { CertificateFile: { } chain } => ProblemOf(chain, settings.KeyFile),
            _ => null,
        };

    string? ProblemOf(string chain, string? key)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPemFile(chain, key);
            return null;
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            return $"{_certificate.Name} {chain} can't be loaded with the key in {key ?? chain}: {failure.Message}";
        }
    }
}
