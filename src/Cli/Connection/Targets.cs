using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Manifests.Checking;

namespace Orchestrator.Cli.Connection;

/// <summary>Objects as they are named on the command line: <c>pods</c>, <c>pod web-1 web-2</c>, <c>deploy/web</c>, <c>deploy,svc</c>.</summary>
/// <param name="Name">Null for all of the kind.</param>
sealed record Target(ResourceDefinition Kind, string? Name)
{
    /// <summary>Named as <c>endpoints</c> or <c>ep</c>, so the name may also be that of a Service.</summary>
    public bool IsEndpointsAlias { get; init; }

    /// <summary>Stands for the kinds that a running application is made of, as with kubectl.</summary>
    const string All = "all";

    static readonly string[] Workload = ["pods", "services", "daemonsets", "deployments", "replicasets", "statefulsets", "jobs", "cronjobs"];

    /// <exception cref="CliException">A kind is not known, or the words don't fit together.</exception>
    public static IReadOnlyList<Target> Read(IReadOnlyList<string> words)
    {
        if (words.Count == 0) throw new CliException("name a kind of object, such as pods or deployment/web");
        if (words[0].Contains('/')) return [.. words.Select(Slashed)];
        var kinds = words[0].Split(',', StringSplitOptions.RemoveEmptyEntries).SelectMany(KindsOf).Distinct().ToList();
        if (kinds.Count == 0) throw new CliException($"\"{words[0]}\" is not a resource type; use pods or deploy,svc");
        if (words.Count == 1) return [.. kinds.Select(kind => new Target(kind, null))];
        if (kinds.Count > 1) throw new CliException("names require a single kind; use kind/name for each");
        return [.. words.Skip(1).Select(name => new Target(kinds[0], name) { IsEndpointsAlias = KindLookup.IsEndpointSliceAlias(words[0]) })];
    }

    /// <summary>The same, where every object must have a name.</summary>
    /// <exception cref="CliException">As above, or a name is missing.</exception>
    public static IReadOnlyList<Target> ReadNamed(IReadOnlyList<string> words, string verb) => Read(words) is var targets && targets.FirstOrDefault(target => target.Name is null) is { } unnamed
        ? throw new CliException($"name the {unnamed.Kind.Singular} to {verb}, such as {unnamed.Kind.Singular}/web")
        : targets;

    public Model.Meta.ResourceKey KeyIn(string @namespace) => Kind.KeyOf(@namespace, Name ?? "");

    /// <summary>Whether an object of the kind is meant. For <c>endpoints NAME</c> so are the slices of that Service.</summary>
    public bool Includes(Model.Meta.Resource resource) =>
        Name is null || resource.Name == Name || (IsEndpointsAlias && resource is Model.Services.EndpointSlice slice && slice.Service == Name);

    public override string ToString() => KnownKinds.NameOf(Kind.StorageName, Name ?? "");

    /// <summary>The same, where no word stands for everything: one null.</summary>
    /// <exception cref="CliException">As above.</exception>
    public static IReadOnlyList<Target?> ReadOrEverything(string[]? words) => words is { Length: > 0 } ? [.. Read(words)] : [null];

    static IEnumerable<ResourceDefinition> KindsOf(string word) => word == All ? Workload.Select(KindOf) : [KindOf(word)];

    public static ResourceDefinition KindOf(string word)
    {
        if (KnownKinds.Named(word) is { } kind) return kind;
        var known = KnownKinds.Served.SelectMany(each => each.ShortNames.Append(each.Plural).Append(each.Singular));
        var near = Spelling.Nearest(word, known);
        if (near is null && KindDiscovery.Failure is { } why) throw new CliException($"unknown resource type {word} built in, and custom kinds can't be looked up: {why}");
        throw new CliException($"unknown resource type {word}{(near is null ? "" : $"; did you mean {near}?")}");
    }

    static Target Slashed(string word)
    {
        var parts = word.Split('/');
        return parts is [{ Length: > 0 } kind, { Length: > 0 } name]
            ? new Target(KindOf(kind), name) { IsEndpointsAlias = KindLookup.IsEndpointSliceAlias(kind) }
            : throw new CliException($"invalid object {word}; use kind/name");
    }
}
