using System.Text;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>A solver's <c>dns01</c>, as a provider of lego and its variables. Source: cert-manager, ACMEChallengeSolverDNS01.</summary>
public sealed class DnsSolver
{
    /// <summary>The <c>webhook.groupName</c> whose <c>solverName</c> is a provider of lego.</summary>
    public const string GroupName = "lego.orchestrator";

    const int MaxNameservers = 5;

    /// <summary>An order holds up its queue meanwhile.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);

    static readonly TimeSpan NamespacedWait = TimeSpan.FromMinutes(1);

    readonly Dictionary<string, string> _literals = [];
    readonly List<(string Variable, string Secret, string Key)> _references = [];
    string? _secretOfVariables;

    DnsSolver(int index, DnsProvider provider) => (Index, Provider) = (index, provider);

    /// <summary>Among the issuer's solvers.</summary>
    public int Index { get; }

    public DnsProvider Provider { get; }

    /// <summary>The resolvers that find the zone; none for the default.</summary>
    public IReadOnlyList<NameserverAddress> Nameservers { get; private set; } = [];

    public bool FollowsCnames { get; private set; }

    /// <summary>How long a record is given to propagate; null to ask the zone's nameservers instead.</summary>
    public TimeSpan? Wait { get; private set; }

    public IEnumerable<string> SecretNames =>
        _references.Select(each => each.Secret).Append(_secretOfVariables).OfType<string>();

    /// <returns>lego's variables, or why it can't be run.</returns>
    public (IReadOnlyDictionary<string, string> Values, string? Problem) VariablesIn(
        ClusterState state,
        IssuerView issuer
    )
    {
        Dictionary<string, string> values = new(_literals);
        foreach (var name in SecretNames.Distinct())
        {
            if (issuer.FindSecret(state, name) is not { } secret)
                return (
                    values,
                    $"{issuer.DescribeSecret(name)} with the credentials for {Provider.Name} does not exist"
                );
            var content = secret
                .Content()
                .ToDictionary(each => each.Key, each => Encoding.UTF8.GetString(each.Value).Trim());
            if (name == _secretOfVariables)
                values = content;
            foreach (var (variable, _, key) in _references.Where(each => each.Secret == name))
            {
                if (!content.TryGetValue(key, out var value))
                    return (values, $"Secret {secret.Namespace}/{name} has no key {key}");
                values[variable] = value;
            }
        }

        return (
            values,
            Provider.ProblemOf(values) is { } problem
                ? $"Secret {string.Join(", ", SecretNames.Distinct())}: {problem}"
                : null
        );
    }

    /// <returns>Null, with a problem, if it names no provider that this issuer may use.</returns>
    internal static DnsSolver? Read(SpecReader solver, int index, bool isNamespaced)
    {
        var dns = solver.Object("dns01");
        string[] kinds = ["cloudflare", "digitalocean", "rfc2136", "route53", "webhook"];
        if (kinds.Where(dns.Has).ToList() is not [var kind])
        {
            solver.Require(false, "dns01", $"the built-in controller needs exactly one of {string.Join(", ", kinds)}");
            return null;
        }

        var settings = dns.Object(kind);
        if ((kind == "webhook" ? WebhookProvider(settings, isNamespaced) : DnsProvider.Find(kind)) is not { } provider)
            return null;
        var wait = solver.Duration("waitInsteadOfSelfCheck", TimeSpan.Zero);
        solver.Require(!(wait > MaxWait), "waitInsteadOfSelfCheck", $"must be at most {MaxWait.TotalMinutes}m");
        var nameservers = dns.Texts("nameservers", NameserverAddress.Form, each =>
            NameserverAddress.Parse(each) is not null
        );
        dns.Require(nameservers.Length <= MaxNameservers, "nameservers", $"must have at most {MaxNameservers} items");
        var read = new DnsSolver(index, provider)
        {
            Nameservers = [.. nameservers.Select(NameserverAddress.Parse).OfType<NameserverAddress>()],
            FollowsCnames = dns.OneOf("cnameStrategy", "None", "Follow") == "Follow",
            // A team's NS records could lead lego's check to any address.
            Wait = wait ?? (isNamespaced ? NamespacedWait : null),
        };
        read.ReadSettings(kind, settings);
        dns.RejectUnread();
        return read;
    }

    static DnsProvider? WebhookProvider(SpecReader webhook, bool isNamespaced)
    {
        if (webhook.Text("groupName") != GroupName)
        {
            webhook.Require(false, "groupName", $"must be {GroupName}; the built-in controller calls no webhook");
            return null;
        }

        var provider = DnsProvider.Find(webhook.Text("solverName"));
        webhook.Require(
            provider is not null,
            "solverName",
            $"must be one of {string.Join(", ", DnsProvider.All.Select(each => each.Name))}"
        );
        webhook.Require(
            !(isNamespaced && provider is { TakesUrl: true }),
            "solverName",
            $"{provider?.Name} takes a URL, which only a ClusterIssuer may name"
        );
        return provider;
    }

    void ReadSettings(string kind, SpecReader settings)
    {
        switch (kind)
        {
            case "webhook":
                _secretOfVariables = settings.Object("config").ObjectName("secretName");
                break;
            case "digitalocean":
                Reference("tokenSecretRef", "DO_AUTH_TOKEN");
                break;
            case "cloudflare" when settings.Has("apiKeySecretRef"):
                settings.Require(
                    !settings.Has("apiTokenSecretRef"),
                    "apiTokenSecretRef",
                    "can't be set with apiKeySecretRef"
                );
                Literal("email", "CLOUDFLARE_EMAIL");
                Reference("apiKeySecretRef", "CLOUDFLARE_API_KEY");
                break;
            case "cloudflare":
                settings.Text("email"); // often given, but a token needs none
                Reference("apiTokenSecretRef", "CLOUDFLARE_DNS_API_TOKEN");
                break;
            case "route53":
                if (settings.Has("accessKeyIDSecretRef"))
                    Reference("accessKeyIDSecretRef", "AWS_ACCESS_KEY_ID");
                else
                    Literal("accessKeyID", "AWS_ACCESS_KEY_ID");
                Reference("secretAccessKeySecretRef", "AWS_SECRET_ACCESS_KEY");
                _literals["AWS_REGION"] = "us-east-1"; // Route 53 is global, but the SDK needs one
                Literal("region", "AWS_REGION", isOptional: true);
                Literal("hostedZoneID", "AWS_HOSTED_ZONE_ID", isOptional: true);
                Literal("role", "AWS_ASSUME_ROLE_ARN", isOptional: true);
                break;
            case "rfc2136":
                Literal("nameserver", DnsProvider.Nameserver);
                Literal("tsigKeyName", "RFC2136_TSIG_KEY");
                Reference("tsigSecretSecretRef", "RFC2136_TSIG_SECRET");
                settings.OneOf("protocol", "UDP");
                var algorithm = settings.Text("tsigAlgorithm").ToUpperInvariant() switch
                {
                    "HMACSHA1" => "hmac-sha1.",
                    "HMACSHA256" => "hmac-sha256.",
                    "HMACSHA512" => "hmac-sha512.",
                    _ => "",
                };
                settings.Require(
                    algorithm != "",
                    "tsigAlgorithm",
                    "must be HMACSHA1, HMACSHA256 or HMACSHA512; lego lacks HMACMD5, the default"
                );
                _literals["RFC2136_TSIG_ALGORITHM"] = algorithm;
                break;
        }

        void Literal(string field, string variable, bool isOptional = false)
        {
            if (settings.Text(field) is not { Length: > 0 } value)
                settings.Require(isOptional, field, "is required");
            else if (Provider.ProblemOf(variable, value) is { } problem)
                settings.Require(false, field, problem);
            else
                _literals[variable] = value;
        }

        void Reference(string field, string variable)
        {
            var reference = settings.Object(field);
            var (name, key) = (reference.ObjectName("name"), reference.Text("key"));
            reference.Require(key.Length > 0, "key", "is required");
            _references.Add((variable, name, key));
        }
    }
}
