using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Meta;

/// <summary>The namespaces of <c>orch deploy --preview</c>. Each belongs to an application's namespace, and expires.</summary>
public static partial class PreviewNames
{
    /// <summary>The label that names the application's namespace.</summary>
    public const string ParentLabel = "deploy.orchestrator/preview-of";

    /// <summary>When it was last deployed, and for how many seconds it stays from then.</summary>
    public const string Deployed = "deploy.orchestrator/deployed",
        TtlSeconds = "deploy.orchestrator/ttl-seconds";

    /// <summary>What the preview's name was derived from; absent if that is its name.</summary>
    public const string Branch = "deploy.orchestrator/branch";

    /// <summary>The reason of an Ingress's condition when its application's certificate serves it. The message ends with the SHA-256.</summary>
    public const string SharedCertificate = "Shared";

    /// <summary>The reason of that condition while the previews' budget of certificates is used up.</summary>
    public const string RateLimited = "RateLimited";

    /// <summary>Each has the quota of its application, so this bounds what one credential can take.</summary>
    public const int MaxPerApplication = 20;

    /// <summary>Of the images that are built for previews.</summary>
    public const string ImageTag = "preview";

    /// <summary>The repositories below it in an application's namespace are its previews'. No Compose name gives an underscore.</summary>
    public const string ImageFolder = "preview_builds";

    const string Separator = "--";

    /// <summary>A namespace's name is a DNS label. A derived name is shorter, since people read it in a host.</summary>
    const int MaxNamespaceLength = 63,
        MaxDerivedLength = 40,
        HashLength = 8;

    public static TimeSpan MaxTtl { get; } = TimeSpan.FromDays(30);

    public static string NamespaceOf(string parent, string preview) => parent + Separator + preview;

    public static bool IsValid(string parent, string preview) =>
        DnsLabel().IsMatch(preview) && DnsLabel().IsMatch(NamespaceOf(parent, preview));

    /// <summary>The branch's own name if it is valid. Otherwise a hash keeps <c>fix/a</c> apart from <c>fix_a</c> and <c>fix-a</c>.</summary>
    public static string Derive(string parent, string branch)
    {
        if (IsValid(parent, branch))
            return branch;
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(branch)))[..HashLength];
        var room = Math.Min(MaxDerivedLength, MaxNamespaceLength - NamespaceOf(parent, "").Length) - HashLength - 1;
        var words = Punctuation().Replace(branch, "-").ToLowerInvariant().TrimStart('-');
        return $"{words[..Math.Clamp(room, 0, words.Length)].TrimEnd('-')}-{hash}".TrimStart('-');
    }

    /// <summary>The reverse of <see cref="NamespaceOf"/>.</summary>
    public static string NameIn(string parent, string @namespace) => @namespace[NamespaceOf(parent, "").Length..];

    public static bool IsPreviewRepository(string repository) =>
        repository.Split('/', 4) is [NamespaceImages.Host, [_, ..], ImageFolder, _];

    /// <summary>Tells most namespaces from a preview's without reading them.</summary>
    public static bool MayBePreview(string @namespace) => @namespace.Contains(Separator, StringComparison.Ordinal);

    /// <summary>The application's namespace; null unless this one is a preview.</summary>
    public static string? ApplicationOf(ClusterState state, string @namespace) =>
        MayBePreview(@namespace) ? ParentOf(state.Find<Namespace>(Namespace.KindName, "", @namespace)) : null;

    /// <summary>Null unless the label and the name agree.</summary>
    public static string? ParentOf(Namespace? home) =>
        home?.Metadata.Labels.GetValueOrDefault(ParentLabel) is { Length: > 0 } parent
        && home.Name.StartsWith(parent + Separator, StringComparison.Ordinal)
            ? parent
            : null;

    /// <summary>Null if an administrator has removed an annotation to keep it.</summary>
    public static (DateTimeOffset Since, TimeSpan Ttl)? LifeOf(Namespace home) =>
        DateTimeOffset.TryParse(
            home.Metadata.Annotations.GetValueOrDefault(Deployed),
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var since
        )
        && int.TryParse(
            home.Metadata.Annotations.GetValueOrDefault(TtlSeconds),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var seconds
        )
            ? (since, TimeSpan.FromSeconds(seconds))
            : null;

    [GeneratedRegex(@"^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\z")]
    private static partial Regex DnsLabel();

    [GeneratedRegex("[^A-Za-z0-9]+")]
    private static partial Regex Punctuation();
}
