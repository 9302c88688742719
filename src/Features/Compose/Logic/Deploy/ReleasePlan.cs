using System.Text.Json.Nodes;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using static Orchestrator.Compose.Deploy.ReleaseDraft;

namespace Orchestrator.Compose.Deploy;

/// <summary>A harm that a release would do, unless the user consents with <c>--allow KIND:NAME</c>.</summary>
public sealed record Risk(string Kind, string Name, string Message)
{
    public const string Data = "data",
        Variable = "variable",
        File = "file",
        Port = "port",
        Route = "route",
        Guard = "guard";

    public static IReadOnlyList<string> Kinds { get; } = [Data, Variable, File, Port, Route, Guard];

    public string Consent => $"{Kind}:{Name}";

    /// <summary>A rollback removes what later releases added, and those still have it. But it exposes nothing unasked.</summary>
    public bool StopsRollback { get; init; } = Kind is Port or Route or Guard;
}

/// <summary>Compares a release with the one that it replaces, before anything changes.</summary>
/// <param name="last">Null before the first release.</param>
public sealed class ReleasePlan(Release? last, Release next)
{
    readonly Release _last = last ?? new(new(), []);

    /// <summary>Whether a variable's new value came without a request to replace the old one.</summary>
    public Func<string, bool> IsUnasked { get; init; } = _ => false;

    /// <summary>The user has asked that local private files replace the cluster's.</summary>
    public bool ReplacesFiles { get; init; }

    /// <summary>The command line names the service behind the hosts.</summary>
    public bool ChoosesService { get; init; }

    /// <summary>The next release's settings are old ones, and not what the user asks for now.</summary>
    public bool IsRollback { get; init; }

    public List<Risk> Risks() =>
        [
            .. LostData()
                .Concat(LostVariables())
                .Concat(Ports())
                .Concat(Routes())
                .Where(each => each.StopsRollback || !IsRollback)
                .DistinctBy(each => each.Consent),
        ];

    /// <summary>Why a folder seems to hold another application than the one of its name; null if it does not.</summary>
    public static string? OtherApplication(ReleaseSummary last, ReleaseSummary next) =>
        last.Hosts.Count > 0 && next.Hosts.Count > 0 && !last.Hosts.Intersect(next.Hosts).Any()
            ? $"serves {string.Join(", ", last.Hosts)}"
        : (last.Repository, next.Repository) is ({ } one, { } other) && one != other
            ? "was deployed from another Git repository"
        : last.Folder is { } folder && folder != next.Folder && (last.Commit is null) == (next.Commit is null)
            ? $"was deployed from {(folder.Length == 0 ? "the top folder" : $"the folder {folder}")}"
        : null;

    IEnumerable<Risk> LostData()
    {
        var (before, after) = (ReleaseMount.All(_last), ReleaseMount.All(next));
        var services = next.Workloads.Select(ServiceOf).ToHashSet();
        foreach (var old in before.Where(each => each.IsWritable || each.IsPrivateFile))
        {
            // A service that is gone may have a new name, or have shared the volume with one that stays.
            var heirs = after.FindAll(each => each.Service == old.Service || !services.Contains(old.Service));
            if (old.IsPrivateFile)
            {
                var now = heirs.Find(each => each.Path == old.Path && each.IsFile);
                if (now is null && services.Contains(old.Service))
                    yield return new(Risk.File, old.Path, $"{old.Service} would lose the private file {old.Path}");
                else if (
                    now is not null
                    && old.PrivateContent is [_, ..]
                    && now.PrivateContent != old.PrivateContent
                    && !ReplacesFiles
                )
                    yield return new(
                        Risk.File,
                        old.Path,
                        $"{old.Service} would get other keys or variables in {old.Path}"
                    );
                continue;
            }

            if (
                heirs.Exists(each =>
                    each.Source == old.Source
                    && (each.Path == old.Path || (each.Service != old.Service && before.Contains(each)))
                )
            )
                continue;
            var successor = heirs.Find(each => each.Path == old.Path && !before.Contains(each));
            yield return new(
                Risk.Data,
                old.Name,
                successor is null
                    ? $"the data in {old.Source} would be left behind: {old.Service} has it at {old.Path} now"
                    : $"{successor.Service} would start on {successor.Source} at {old.Path}, and the data in {old.Source} would be left behind"
            )
            {
                StopsRollback = successor is not null,
            };
        }
    }

    IEnumerable<Risk> LostVariables()
    {
        var (before, after) = (_last.Environments(), next.Environments());
        var added = after.Keys.Except(before.Keys).ToList();
        foreach (var (service, variables) in before)
        {
            var heirs = after.ContainsKey(service) ? [service] : added;
            foreach (var (name, (value, isPrivate)) in variables.Where(each => each.Value.Value.Length > 0))
            {
                var now = heirs.ConvertAll(heir => after[heir].GetValueOrDefault(name));
                // Only a release with its source tells what the Compose file had literally, and may simply change.
                if (
                    now.Count > 0
                    && now.TrueForAll(each => each.Value is null or "")
                    && (isPrivate || _last.Source is null)
                )
                    yield return new(Risk.Variable, name, $"{service} would lose the variable {name}");
                else if (now is [(var other, true)] && other != value && IsUnasked(name))
                    yield return new(
                        Risk.Variable,
                        name,
                        $"{name} of {service} would get another value than it runs with; --import-env takes the local one"
                    );
            }

            // Such as a renamed variable with a default, which the container still gets.
            foreach (
                var name in _last
                    .Uses.GetValueOrDefault(service, [])
                    .Except(heirs.SelectMany(heir => next.Uses.GetValueOrDefault(heir, []).Concat(PrivateIn(heir))))
                    .Where(_ => heirs.Count > 0)
            )
                yield return new(Risk.Variable, name, $"{service} would no longer get the value of {name}");
        }

        IEnumerable<string> PrivateIn(string service) =>
            after[service]
                .Where(each =>
                    each.Value.IsPrivate
                    && next.Variables.All.Any(own => (own.Name, own.Value) == (each.Key, each.Value.Value))
                )
                .Select(each => each.Key);
    }

    IEnumerable<Risk> Ports()
    {
        var before = PortsOf(_last).ToHashSet();
        foreach (var (service, port) in PortsOf(next))
        {
            if (before.Contains((service, port)) || before.Contains((service, port.Split(':')[^1])))
                continue;
            if (port == Exposure.AllPorts)
                yield return new(Risk.Port, $"{service}", $"{service} would open all its ports on the node's network");
            // In a first release the bind address is the consent.
            else if (last is not null)
                yield return new(Risk.Port, port.Split(':')[^1].Split('/')[0], $"{service} would open port {port}");
        }

        foreach (var service in InternalIn(_last).Except(InternalIn(next)).Intersect(next.Workloads.Select(ServiceOf)))
            yield return new(Risk.Guard, $"{service}", $"{service} would no longer be on internal networks alone");

        static IEnumerable<(string? Service, string Port)> PortsOf(Release release) =>
            release.Manifests.SelectMany(Exposure.PortsOf, (manifest, port) => (ServiceOf(manifest), port));

        static IEnumerable<string?> InternalIn(Release release) =>
            release
                .OfKind(NetworkPolicy.KindName)
                .Where(policy => policy["spec"]?["policyTypes"] is JsonArray { Count: > 1 })
                .Select(ServiceOf);
    }

    IEnumerable<Risk> Routes()
    {
        if (last is null)
            yield break;
        var (before, after) = (RoutesOf(last), RoutesOf(next));
        var asked = IsRollback ? new() : next.Settings;
        // A removed route's requests go to a wider one, and a new route takes some from an old one.
        foreach (var place in before.Concat(after))
        {
            var (old, now) = (place.ServedBy(before), place.ServedBy(after));
            if (now is not { IsOpen: true })
                continue;
            var isNamed =
                asked.Hosts.Any(host => now.Host == host || now.Host == $"{next.Preview}.{host}")
                || now.Host == asked.PreviewHost;
            // The command line names a further host, but that must not lead past the guards of the others.
            var known = old ?? (isNamed ? before.Find(each => each.Service == now.Service) : null);
            if (known?.GuardMissingIn(now) is { } guard && !(asked.IsPublic && !last.Settings.IsPublic))
                yield return new(Risk.Guard, place.Name, $"{place.Name} would lose {guard}");
            else if (old is { HasTls: true } && !now.HasTls && asked.Issuer != DeploySettings.NoIssuer)
                yield return new(Risk.Guard, place.Name, $"{place.Name} would lose HTTPS");
            else if (old is null or { IsRedirect: true } && !isNamed)
                yield return new(Risk.Route, place.Name, $"{now.Service} would become public at {place.Name}");
            else if (old is { IsRedirect: false } && old.Service != now.Service && !ChoosesService)
                yield return new(
                    Risk.Route,
                    place.Name,
                    $"{place.Name} would lead to {now.Service}, not {old.Service}"
                );
        }

        static List<Exposure.Route> RoutesOf(Release release) =>
            [.. release.OfKind(Ingress.KindName).Select(Exposure.RouteOf)];
    }
}
