using System.Buffers.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>The formats of <c>format.dns1123Label().validate(name)</c>.</summary>
static partial class NamedFormats
{
    const string Label = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";

    static readonly Format[] Names =
    [
        new("dns1123Label", "a lowercase RFC 1123 label of at most 63 characters", IsLabel),
        new("dns1123Subdomain", "a lowercase RFC 1123 subdomain of at most 253 characters", IsSubdomain),
        new("dns1035Label", "a DNS-1035 label of at most 63 characters", IsDns1035Label),
    ];

    static readonly Format[] Formats =
    [
        .. Names,
        .. Names.Select(name => new Format($"{name.Name}Prefix", $"the start of {name.Description}", text =>
            name.Accepts(text is [_, .., '-'] ? $"{text[..^1]}a" : text)
        )),
        new(
            "qualifiedName",
            "a name of at most 63 characters, with an optional DNS subdomain and / in front",
            IsQualifiedName
        ),
        new("labelValue", "a label value of at most 63 characters", IsLabelValue),
        new("uri", "an absolute URI or path", UrlFunctions.IsUrl),
        new("uuid", "a UUID", text => Uuid().IsMatch(text)),
        new("byte", "base64", text => Base64.IsValid(text)),
        new("date", "an RFC 3339 date", text => TimeFunctions.ParseTimestamp($"{text}T00:00:00Z") is not null),
        new("datetime", "an RFC 3339 date and time", text =>
            TimeFunctions.ParseTimestamp(text.ToUpperInvariant()) is not null
        ),
    ];

    public static IEnumerable<Overload> All() =>
        [
            .. Formats.Select(format => new Overload($"format.{format.Name}() format", _ => format)),
            new("format.named(string) optional:format", a =>
                Array.Find(Formats, each => each.Name == a.Text(0)) is { } format
                    ? CelOptional.Of(format)
                    : CelOptional.None
            ),
            new(".validate(format, string) optional:list:string", a =>
                a.Get<Format>(0).Accepts(a.Text(1))
                    ? CelOptional.None
                    : CelOptional.Of(new[] { $"must be {a.Get<Format>(0).Description}" })
            ),
        ];

    public static bool IsSubdomain(string text) => text.Length <= 253 && Subdomain().IsMatch(text);

    public static bool IsDns1035Label(string text) => IsLabel(text) && char.IsAsciiLetter(text[0]);

    public static bool IsLabelValue(string text) => text.Length <= 63 && LabelValue().IsMatch(text);

    public static bool IsQualifiedName(string text) =>
        text.Split('/', 2) is [.. var prefix, { Length: > 0 } name] && IsLabelValue(name) && prefix.All(IsSubdomain);

    static bool IsLabel(string text) => text.Length <= 63 && !text.Contains('.') && IsSubdomain(text);

    [GeneratedRegex($@"^{Label}(\.{Label})*\z")]
    private static partial Regex Subdomain();

    [GeneratedRegex(@"^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?\z")]
    private static partial Regex LabelValue();

    [GeneratedRegex(@"^[0-9a-fA-F]{8}(-?[0-9a-fA-F]{4}){3}-?[0-9a-fA-F]{12}\z")]
    private static partial Regex Uuid();

    sealed record Format(string Name, string Description, Func<string, bool> Accepts) : IOpaqueValue
    {
        public string TypeName => "format";
    }
}
