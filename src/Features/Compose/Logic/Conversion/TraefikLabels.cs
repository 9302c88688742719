namespace Orchestrator.Compose.Conversion;

/// <summary>A router, service or middleware of Traefik.</summary>
/// <param name="Options">Its labels, by the rest of their keys in lower case.</param>
sealed record TraefikObject(string Name, IReadOnlyDictionary<string, Setting> Options)
{
    public string? this[string option] => Options.GetValueOrDefault(option)?.Text;

    public string[] ListAt(string option) => TraefikLabels.Split(this[option]);
}

/// <summary>What a project tells Traefik: its services' labels, and the configuration of a Traefik among them.</summary>
sealed class TraefikLabels
{
    public const string Prefix = "traefik.";

    readonly ILookup<string, TraefikObject> _middlewares;
    readonly ILookup<string, string> _flags;

    public TraefikLabels(ProjectScope project)
    {
        _middlewares = project
            .Services.Values.SelectMany(each => ObjectsOf(each, "middlewares"))
            .ToLookup(each => each.Name, StringComparer.OrdinalIgnoreCase);
        List<(string Name, string Value)> flags = [];
        foreach (var traefik in project.Services.Values.Where(IsTraefik))
        {
            var own = FlagsOf(traefik).ToList();
            var inFile = new TraefikConfiguration(project, traefik).Read(own);
            Unread ??= inFile is null ? traefik.Name : null;
            flags.AddRange([.. inFile ?? [], .. own]);
        }

        _flags = flags.ToLookup(each => each.Name, each => each.Value);
    }

    /// <summary>A Traefik service whose configuration file can't be read; null if there is none.</summary>
    public string? Unread { get; }

    /// <summary>Whether a Traefik may restrict requests that no router's labels do.</summary>
    public bool MayGuardAll =>
        Unread is not null || _flags.Any(flag => flag.Key.Split('.') is ["entrypoints", _, "http", "middlewares"]);

    public static IEnumerable<Setting> Of(ServiceShape service) =>
        service
            .Source["labels"]
            .Entries.Concat(service.Deploy["labels"].Entries)
            .Where(label => label.Name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase));

    /// <param name="section">routers, services or middlewares.</param>
    public static IEnumerable<TraefikObject> ObjectsOf(ServiceShape service, string section) =>
        from label in Of(service)
        let parts = label.Name.ToLowerInvariant().Split('.', 5)
        where parts is [_, "http", var own, _, _] && own == section
        group (Option: parts[4], label) by parts[3] into same
        select new TraefikObject(same.Key, same.DistinctBy(each => each.Option).ToDictionary());

    public static bool IsTraefik(ServiceShape service) =>
        service.Source["image"].Text?.Split('/')[^1].Split(':', '@')[0] == "traefik";

    /// <summary>Whether it is a Traefik that gets all its routes from Docker, and so has none here.</summary>
    public static bool IsReplaced(ServiceShape service) =>
        IsTraefik(service)
        && FlagsOf(service).Select(flag => flag.Name.Split('.')).Where(parts => parts is ["providers", _, ..]).ToList()
            is [_, ..] providers
        && providers.TrueForAll(parts => parts[1] is "docker" or "swarm");

    public static string[] Split(string? list) =>
        (list ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>As Go's strconv.ParseBool.</summary>
    public static bool IsTrue(string? text) => text?.ToUpperInvariant() is "TRUE" or "T" or "1";

    /// <summary>Without the provider, if that is the one of labels.</summary>
    public static string LocalName(string reference) =>
        reference.Split('@') is [var name, "docker" or "swarm"] ? name : reference;

    public bool IsEnabled(ServiceShape service) =>
        Of(service).FirstOrDefault(label => label.Name.Equals("traefik.enable", StringComparison.OrdinalIgnoreCase))
            is { } enable
            ? IsTrue(enable.Text)
            : _flags["providers.docker.exposedbydefault"]
                .Concat(_flags["providers.swarm.exposedbydefault"])
                .All(IsTrue);

    /// <summary>Null if the project's labels do not define it, or in different ways.</summary>
    public TraefikObject? Middleware(string reference) =>
        _middlewares[LocalName(reference)].ToList() is [var first, ..] all
        && all.TrueForAll(each =>
            each.Options.Count == first.Options.Count && each.Options.Keys.All(key => each[key] == first[key])
        )
            ? first
            : null;

    public bool RedirectsToHttps(string middleware) => Middleware(middleware)?["redirectscheme.scheme"] == "https";

    /// <summary>80 or 443; null for an entry point that may be private.</summary>
    public int? PortOf(string entryPoint) =>
        (Option(entryPoint, "address").FirstOrDefault() ?? entryPoint.ToLowerInvariant()) switch
        {
            ":80" or "0.0.0.0:80" or "web" or "http" => 80,
            ":443" or "0.0.0.0:443" or "websecure" or "web-secure" or "https" => 443,
            _ => null,
        };

    /// <summary>The entry points that a router without any of its own is on.</summary>
    public string[] DefaultEntryPoints =>
        field ??= [
            .. _flags
                .Select(flag => flag.Key.Split('.'))
                .Where(parts => parts is ["entrypoints", var name, "address"] && PortOf(name) is not null)
                .Select(parts => parts[1]),
        ];

    public IEnumerable<string> Option(string entryPoint, string name) =>
        _flags[$"entrypoints.{entryPoint.ToLowerInvariant()}.{name}"];

    static IEnumerable<(string Name, string Value)> FlagsOf(ServiceShape service)
    {
        var words = service.Source["command"].Texts;
        foreach (var (i, word) in words.Index().Where(each => each.Item is ['-', ..]))
        {
            var parts = word.TrimStart('-').Split('=', 2);
            yield return (
                parts[0].ToLowerInvariant(),
                parts.ElementAtOrDefault(1) ?? (words.ElementAtOrDefault(i + 1) is [not '-', ..] next ? next : "true")
            );
        }

        foreach (
            var variable in service
                .Source["environment"]
                .Entries.Where(each => each.Name.StartsWith("TRAEFIK_", StringComparison.Ordinal))
        )
            yield return (variable.Name[Prefix.Length..].Replace('_', '.').ToLowerInvariant(), variable.Text ?? "");
    }
}
