using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;

namespace Orchestrator.Model.Services.Nginx;

/// <summary>An annotation whose value can't be used.</summary>
/// <param name="Key">With its prefix.</param>
/// <param name="Why">Follows the key in a sentence.</param>
public sealed record AnnotationProblem(string Key, string Why);

/// <summary>Reads typed values. One that is empty is not set; one that is invalid is noted, and read as not set.</summary>
sealed partial class AnnotationReader(Ingress ingress)
{
    static readonly string[] Variables =
    [
        .. "host server_name http_host best_http_host scheme pass_access_scheme request_uri escaped_request_uri".Split(
            ' '
        ),
        .. "request_method uri args query_string is_args remote_addr binary_remote_addr".Split(' '),
    ];

    public List<AnnotationProblem> Problems { get; } = [];

    public string? Text(string name)
    {
        var text = ingress.Metadata.Annotations.GetValueOrDefault(NginxAnnotations.Prefix + name)?.Trim();
        return string.IsNullOrEmpty(text) ? null : text;
    }

    public T? Reject<T>(string name, string why)
    {
        Problems.Add(new AnnotationProblem(NginxAnnotations.Prefix + name, why));
        return default;
    }

    /// <summary>For a header or a cookie: one line of ASCII.</summary>
    public string? Line(string name) =>
        Text(name) is { } text && text.ReplaceLineEndings(" ") is var line
            ? line.AsSpan().ContainsAnyExceptInRange(' ', '~')
                ? Reject<string>(name, "must be ASCII text")
                : line
            : null;

    public string? Token(string name) =>
        Text(name) is { } text && !IsToken(text) ? Reject<string>(name, "must be a name such as X-User") : Text(name);

    public string? OneOf(string name, params string[] values) =>
        Text(name) is { } text
            ? Array.Find(values, value => value.Equals(text, StringComparison.OrdinalIgnoreCase))
                ?? Reject<string>(name, $"is \"{text}\", but must be {string.Join(" or ", values)}")
            : null;

    // Go's strconv.ParseBool.
    public bool? Flag(string name) =>
        Text(name) switch
        {
            null => null,
            "true" or "True" or "TRUE" or "t" or "T" or "1" => true,
            "false" or "False" or "FALSE" or "f" or "F" or "0" => false,
            var text => Reject<bool?>(name, $"is \"{text}\", but must be true or false"),
        };

    public int? Number(string name, int most, int least = 0) =>
        Text(name) is not { } text ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number >= least
        && number <= most
            ? number
        : Reject<int?>(name, $"is \"{text}\", but must be a whole number from {least} to {most}");

    public long? Size(string name) =>
        Text(name) is not { } text ? null
        : SizePattern().Match(text) is { Success: true, Groups: var parts }
            ? long.Parse(parts[1].Value, CultureInfo.InvariantCulture)
                << (
                    parts[2].Length == 0
                        ? 0
                        : 10 * ("kmg".IndexOf(char.ToLowerInvariant(parts[2].Value[0]), StringComparison.Ordinal) + 1)
                )
        : Reject<long?>(name, $"is \"{text}\", but must be a size such as 8m");

    public string[] List(string name) =>
        Text(name)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    public string[] Tokens(string name) =>
        Array.TrueForAll(List(name), IsToken)
            ? List(name)
            : Reject<string[]>(name, "must be a list of names such as X-User") ?? [];

    /// <summary>In CIDR notation.</summary>
    public List<string> Ranges(string name)
    {
        List<string> ranges = [];
        if (Text(name) is not null && List(name).Length == 0)
            Reject<string>(name, "has no range");
        foreach (var text in List(name))
        {
            var parts = text.Split('/', 2);
            var address = EndpointAddresses.Parse(parts[0]);
            var length = parts is [_, var given] ? given : $"{address?.GetAddressBytes().Length * 8}";
            if (address is not null && IPNetwork.TryParse($"{address}/{length}", out var range))
                ranges.Add(range.ToString());
            else
                Reject<string>(name, $"has \"{text}\", which is not an address or range such as 192.0.2.0/24");
        }

        return ranges;
    }

    /// <summary>The name of a Secret or ConfigMap. As in ingress-nginx by default, it must be of the same namespace.</summary>
    public string? Reference(string name) =>
        Text(name)?.Split('/') switch
        {
            null => null,
            [var only] => only,
            [var home, var other] when home == ingress.Namespace => other,
            _ => Reject<string>(name, $"must name an object in namespace {ingress.Namespace}"),
        };

    public string? Pattern(string name) =>
        Text(name) is not { } text ? null
        : LinearRegex.Problem(text) is { } why ? Reject<string>(name, why)
        : LinearRegex.Translate(text);

    /// <summary>A text with the variables that the ingress knows.</summary>
    public string? Template(string name, bool withGroups = false)
    {
        if (Line(name) is not { } text)
            return null;
        var unknown = Variable()
            .Matches(text)
            .Select(match => match.Groups["name"].Value)
            .FirstOrDefault(each =>
                !Variables.Contains(each)
                && !(withGroups && each is [>= '1' and <= '9'])
                && each.Split('_', 2) is not ["http" or "cookie" or "arg", _]
            );
        return unknown is null ? text : Reject<string>(name, $"has the variable ${unknown}, which is not supported");
    }

    public string? Url(string name) =>
        Template(name) is not { } text ? null
        : IsAbsoluteUrl(text) ? text
        : Reject<string>(name, "must be a URL that starts with http:// or https://");

    public static bool IsAbsoluteUrl(string text) =>
        text.Split("://", 2) is ["http" or "https" or "$scheme" or "$pass_access_scheme", { Length: > 0 }];

    static bool IsToken(string text) => text.All(each => char.IsAsciiLetterOrDigit(each) || each is '-' or '_' or '.');

    [GeneratedRegex(@"\A([0-9]{1,9}|[0-9]{1,18}\z)([kKmMgG]?)[bB]?\z")]
    private static partial Regex SizePattern();

    [GeneratedRegex(@"\$(?:(?<name>[0-9])|(?<name>[A-Za-z_][A-Za-z0-9_]*)|\{(?<name>[A-Za-z0-9_]+)\})")]
    private static partial Regex Variable();
}
