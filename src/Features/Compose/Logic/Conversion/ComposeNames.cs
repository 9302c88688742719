using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Compose.Conversion;

/// <summary>The labels that mark a project's objects, and Kubernetes' names for Compose's.</summary>
public static partial class ComposeNames
{
    public const string ProjectLabel = Model.Services.ComposeNetworks.ProjectLabel;

    /// <summary>Absent on what several services may share.</summary>
    public const string ServiceLabel = Model.Services.ComposeNetworks.ServiceLabel;

    /// <summary>On a Job, whose spec can't be changed: tells whether it has to be replaced.</summary>
    public const string SpecHashAnnotation = "compose.orchestrator/spec-hash";

    /// <summary>On the pods of <c>compose run</c>: the service that they were made from.</summary>
    public const string OneOffLabel = "compose.orchestrator/one-off";

    /// <summary>On the claim of a volume with a <c>name</c> of its own, which other projects may share.</summary>
    public const string FixedNameAnnotation = "compose.orchestrator/volume-name";

    /// <summary>On a Deployment: the host name that its single replica keeps. It is remembered while there are more.</summary>
    public const string HostnameAnnotation = "compose.orchestrator/hostname";

    /// <summary>On an Ingress: the ClusterIssuer of its certificate.</summary>
    public const string IssuerAnnotation = "cert-manager.io/cluster-issuer";

    /// <summary>The ConfigMap in which <c>up</c> and <c>pull</c> remember things. Only <c>down -v</c> deletes it.</summary>
    public static string StateOf(string project) => $"{ObjectName(project)}.compose.state";

    /// <summary>The same for <c>orch deploy</c>.</summary>
    public static string DeployStateOf(string project) =>
        ObjectName(project) + Model.Services.ComposeNetworks.DeployStateSuffix;

    /// <summary>Leaves room for suffixes within the 63 characters of a DNS label.</summary>
    const int MaxName = 48;

    const int HashLength = 6;

    /// <summary>A name that every kind accepts. Two names may have the same one.</summary>
    public static string ObjectName(string name)
    {
        var plain = string.Concat(
                name.Select(each => char.IsAsciiLetterOrDigit(each) ? char.ToLowerInvariant(each) : '-')
            )
            .Trim('-');
        plain = plain is [>= 'a' and <= 'z', ..] ? plain : $"x{plain}";
        return plain.Length <= MaxName ? plain : $"{plain[..(MaxName - HashLength - 1)]}-{Hash(name)}";
    }

    /// <summary>The name itself if a label can hold it. Different names have different values.</summary>
    public static string LabelValue(string name) => IsLabelValue(name) ? name : $"{ObjectName(name)}-{Hash(name)}";

    internal static string Hash(string text, int length = HashLength) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..length];

    internal static bool IsLabelValue(string text) => LabelText().IsMatch(text);

    internal static bool IsLabelKey(string key) =>
        key.Split('/') switch
        {
            [var name] => IsLabelValue(name),
            [var domain, var name] => domain.Length <= 253 && domain.Split('.').All(IsDnsLabel) && IsLabelValue(name),
            _ => false,
        };

    internal static bool IsDnsLabel(string text) => DnsLabel().IsMatch(text);

    [GeneratedRegex(@"^[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?\z")]
    private static partial Regex LabelText();

    [GeneratedRegex(@"^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\z")]
    private static partial Regex DnsLabel();
}
