using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Model.Configuration;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>When an authority wants a certificate renewed, for example before it revokes it. Source: RFC 9773 (ARI).</summary>
/// <param name="Certificate">Its identifier.</param>
/// <param name="RenewAt">Null if the authority has not said.</param>
sealed record RenewalAdvice(string Certificate, DateTimeOffset? RenewAt, DateTimeOffset NextCheck)
{
    public static readonly TimeSpan Interval = TimeSpan.FromHours(6);

    static readonly TimeSpan MinInterval = TimeSpan.FromMinutes(1);
    static readonly TimeSpan MaxInterval = TimeSpan.FromHours(12);

    /// <summary>Null if the Secret has no certificate with an authority key identifier.</summary>
    public static string? IdOf(Secret? secret)
    {
        if (secret?.Content().FirstOrDefault(each => each.Key == SecretTypes.TlsChain).Value is not { } chain)
            return null;
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(Encoding.UTF8.GetString(chain));
            return
                certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier
                    is { } key
                ? $"{Base64Url.EncodeToString(key.Span)}.{Base64Url.EncodeToString(certificate.SerialNumberBytes.Span)}"
                : null;
        }
        catch (CryptographicException)
        {
            return null; // invalid PEM; renewal falls back to the Secret's annotations
        }
    }

    /// <exception cref="FormatException">The response has no valid window.</exception>
    public static RenewalAdvice Read(string certificate, AcmeAnswer response, DateTimeOffset now)
    {
        var window = AcmeClient.Parse(response.Text)["suggestedWindow"];
        var (start, end) = (Time("start"), Time("end"));
        if (end <= start)
            throw new FormatException("the suggested renewal window ends before it starts");
        // Spread over the window, and the same at each check.
        var share = BitConverter.ToUInt16(SHA256.HashData(Encoding.UTF8.GetBytes(certificate))) / 65536.0;
        var wait = Math.Clamp((response.RetryAfter ?? Interval).Ticks, MinInterval.Ticks, MaxInterval.Ticks);
        return new RenewalAdvice(certificate, start + ((end - start) * share), now.AddTicks(wait));

        DateTimeOffset Time(string name) =>
            DateTimeOffset.Parse((string?)window?[name] ?? "", CultureInfo.InvariantCulture);
    }
}
