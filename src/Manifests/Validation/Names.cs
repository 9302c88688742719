using System.Text.RegularExpressions;
using Orchestrator.Model.Values;

namespace Orchestrator.Manifests.Validation;

/// <summary>What names may look like. Source: RFC 1123 as Kubernetes uses it, "Object Names and IDs" and "Labels and Selectors".</summary>
static partial class Names
{
    const int MaxLabel = 63;
    const int MaxSubdomain = 253;

    public static void Label(Findings findings, string path, string name)
    {
        if (name.Length is > 0 and <= MaxLabel && LabelText().IsMatch(name)) return;
        findings.Add(path, ErrorCode.InvalidDnsLabel.With($"\"{name}\" must be 1 to {MaxLabel} lower-case letters, digits or -, and start and end with a letter or digit", name));
    }

    public static void Subdomain(Findings findings, string path, string name)
    {
        if (name.Length is > 0 and <= MaxSubdomain && SubdomainText().IsMatch(name)) return;
        findings.Add(path, ErrorCode.InvalidDnsSubdomain.With($"\"{name}\" must be 1 to {MaxSubdomain} lower-case letters, digits, - or ., and start and end with a letter or digit", name));
    }

    public static void PathSegment(Findings findings, string path, string name)
    {
        if (name.Length <= MaxSubdomain && name is not ("." or "..") && !name.Any(each => each is '/' or '%' || char.IsControl(each))) return;
        findings.Add(path, $"\"{name}\" must have at most {MaxSubdomain} characters, none of them / or %, and must not be . or ..");
    }

    public static void Port(Findings findings, string path, int port) =>
        findings.Require(port is >= 1 and <= 65535, path, ErrorCode.InvalidPort.With($"invalid port {port}; use 1 to 65535"));

    public static void PortName(Findings findings, string path, string name)
    {
        if (name.Length is > 0 and <= 15 && LabelText().IsMatch(name) && name.Any(char.IsAsciiLetter)) return;
        findings.Add(path, ErrorCode.InvalidPortName.With($"\"{name}\" must be 1 to 15 lower-case letters, digits or -, with at least one letter", name));
    }

    public static void Labels(Findings findings, string path, IReadOnlyDictionary<string, string> labels)
    {
        foreach (var (name, value) in labels)
        {
            LabelName(findings, $"{path}.{name}", name);
            if (value.Length == 0 || (value.Length <= MaxLabel && ValueText().IsMatch(value))) continue;
            findings.Add($"{path}.{name}", ErrorCode.InvalidLabelValue.With($"invalid label value \"{value}\": at most {MaxLabel} letters, digits, -, _ and ., starting and ending with a letter or digit", value));
        }
    }

    public static void LabelName(Findings findings, string path, string name)
    {
        var slash = name.LastIndexOf('/');
        var prefix = slash < 0 ? null : name[..slash];
        var rest = name[(slash + 1)..];
        if (rest.Length is > 0 and <= MaxLabel && ValueText().IsMatch(rest) && (prefix is null || SubdomainText().IsMatch(prefix))) return;
        findings.Add(path, ErrorCode.InvalidLabelName.With($"invalid label name \"{name}\": at most {MaxLabel} letters, digits, -, _ and ., starting and ending with a letter or digit, with an optional domain prefix and /", name));
    }

    [GeneratedRegex("^[a-z0-9]([-a-z0-9]*[a-z0-9])?\\z", RegexOptions.CultureInvariant)]
    private static partial Regex LabelText();

    [GeneratedRegex("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\\z", RegexOptions.CultureInvariant)]
    private static partial Regex SubdomainText();

    [GeneratedRegex("^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?\\z", RegexOptions.CultureInvariant)]
    private static partial Regex ValueText();
}
