using System.Buffers.Text;
using System.Net;
using System.Net.Mail;
using Orchestrator.ApiServer.Expressions;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>The values of a schema's <c>format</c> that Kubernetes validates. It accepts any string for the others.</summary>
static class StringFormats
{
    const string Hex = "[0-9a-fA-F]";
    const string Octet = "0*(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])";
    const string Ipv4 = $@"{Octet}(\.{Octet}){{3}}";
    const string HostLabel = @"[\pL\pS0-9]([-\pL\pS0-9]*[\pL\pS0-9])?";

    public static bool Accepts(string format, string text) =>
        format.Replace("-", "", StringComparison.Ordinal) switch
        {
            "bsonobjectid" => Is($"{Hex}{{24}}", text),
            "uri" => UrlFunctions.IsUrl(text),
            "email" => MailAddress.TryCreate(text, out _),
            "hostname" => text.Length <= 255
                && text.Split('.').All(label => label.Length <= 63)
                && Is($@"{HostLabel}|({HostLabel}\.)+\pL\pL+", text),
            "ipv4" => Is(Ipv4, text) || (IsIpv6(text) && text.Contains('.')),
            "ipv6" => IsIpv6(text),
            "cidr" => text.Split('/') is [var address, var length]
                && length.All(char.IsAsciiDigit)
                && byte.TryParse(length, out var bits)
                && (IsIpv6(address) ? bits <= 128 : bits <= 32 && Is(Ipv4, address)),
            "mac" => IsMac(text, ':', 2) || IsMac(text, '-', 2) || IsMac(text, '.', 4),
            "uuid" => IsUuid(text, Hex, Hex),
            "uuid3" => IsUuid(text, "3", Hex),
            "uuid4" => IsUuid(text, "4", "[89abAB]"),
            "uuid5" => IsUuid(text, "5", "[89abAB]"),
            "isbn" => IsIsbn10(Compact(text)) || IsIsbn13(Compact(text)),
            "isbn10" => IsIsbn10(Compact(text)),
            "isbn13" => IsIsbn13(Compact(text)),
            "creditcard" => IsCardNumber(string.Concat(text.Where(char.IsAsciiDigit))),
            "ssn" => Is("[0-9]{3}[- ][0-9]{2}[- ][0-9]{4}", text),
            "hexcolor" => Is($"#?({Hex}{{3}}){{1,2}}", text),
            "rgbcolor" => Is($@"rgb\(\s*{Octet}\s*(,\s*{Octet}\s*){{2}}\)", text),
            "byte" => text.Length > 0 && !text.Any(char.IsWhiteSpace) && Base64.IsValid(text),
            "date" => TimeFunctions.ParseTimestamp($"{text}T00:00:00Z") is not null,
            "datetime" => TimeFunctions.ParseTimestamp(text.ToUpperInvariant()) is not null,
            "duration" => text == "0"
                || Is(
                    @"(?i).*[0-9]\s*((ns|us|µs|ms|s|m|h|hr|d|w|wk)([^a-z].*)?|(nano|micro|milli|sec|min|hour|day|week).*)",
                    text
                ),

            _ => true,
        };

    static bool Is(string pattern, string text) => Re2.Compile($"^(?:{pattern})$").IsMatch(text);

    static bool IsIpv6(string text) =>
        text.Contains(':')
        && text.All(each => char.IsAsciiHexDigit(each) || each is ':' or '.')
        && IPAddress.TryParse(text, out _);

    static bool IsMac(string text, char separator, int digits) =>
        text.Split(separator) is var groups
        && groups.Length * digits is 12 or 16 or 40
        && groups.All(group => group.Length == digits && group.All(char.IsAsciiHexDigit));

    static bool IsUuid(string text, string version, string variant) =>
        Is($"{Hex}{{8}}-?{Hex}{{4}}-?{version}{Hex}{{3}}-?{variant}{Hex}{{3}}-?{Hex}{{12}}", text);

    static string Compact(string text) => string.Concat(text.Where(each => each != '-' && !char.IsWhiteSpace(each)));

    static bool IsIsbn10(string digits) =>
        Is("[0-9]{9}[0-9X]", digits)
        && digits.Select((digit, i) => (i + 1) * (digit == 'X' ? 10 : digit - '0')).Sum() % 11 == 0;

    static bool IsIsbn13(string digits) =>
        Is("[0-9]{13}", digits) && digits.Select((digit, i) => (i % 2 * 2 + 1) * (digit - '0')).Sum() % 10 == 0;

    /// <summary>By length and Luhn's checksum.</summary>
    static bool IsCardNumber(string digits) =>
        digits.Length is >= 13 and <= 16
        && digits.Reverse().Select((digit, i) => (digit - '0') << (i % 2)).Sum(value => value / 10 + value % 10) % 10
            == 0;
}
