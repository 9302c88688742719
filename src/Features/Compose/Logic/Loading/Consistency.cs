using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Checking;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Compose.Loading;

/// <summary>What must hold between the keys of a merged project.</summary>
sealed class Consistency(Node project, Diagnostics diagnostics)
{
    static readonly (string Old, string New)[] Synonyms =
    [
        ("scale", "deploy.replicas"),
        ("cpus", "deploy.resources.limits.cpus"),
        ("mem_limit", "deploy.resources.limits.memory"),
        ("mem_reservation", "deploy.resources.reservations.memory"),
    ];

    public void Check(IReadOnlyList<string> enabled)
    {
        foreach (var entry in project.Get("services").Entries().Where(entry => enabled.Contains(entry.Key)))
            Service(entry, enabled);
        foreach (var kind in (string[])["secrets", "configs"])
        {
            foreach (var (place, name, resource) in project.Get(kind).Entries())
            {
                var sources = ((string[])["file", "environment", "content"]).Count(key =>
                    resource.Get(key) is not null
                );
                var isProvided = resource.Get("external").Text() == "true" || resource.Get("driver") is not null;
                if (sources + (isProvided ? 1 : 0) != 1 && !diagnostics.HasErrorAt($"{kind}.{name}"))
                    diagnostics.Error(
                        place,
                        $"{kind}.{name}",
                        $"needs exactly one of file, environment{(kind == "configs" ? ", content" : "")} and external"
                    );
            }
        }

        Cycles(enabled);
    }

    void Service(MappingEntry entry, IReadOnlyList<string> enabled)
    {
        var (service, path) = (entry.Value, $"services.{entry.Key}");
        string[] origins = ["image", "build", "provider", "extends"];
        if (
            origins.All(key =>
                service.Get(key) is null or ScalarNode { Text: "" } && !diagnostics.HasErrorAt($"{path}.{key}")
            )
        )
            diagnostics.Error(entry.Place, path, "needs image or build");
        Exclusive(service, path, "network_mode", "networks");
        Exclusive(service.Get("build"), $"{path}.build", "dockerfile_inline", "dockerfile");
        foreach (var network in service.Get("networks").Entries())
            Defined("networks", network.Key, network.Place, $"{path}.networks");
        foreach (var mount in service.Get("volumes").Items().Where(each => each.Get("type").Text() == "volume"))
            Defined("volumes", mount.Get("source").Text(), mount.Place, $"{path}.volumes");
        foreach (var secret in service.Get("secrets").Items().Concat(service.Get("build").Get("secrets").Items()))
            Defined("secrets", secret.Get("source").Text(), secret.Place, $"{path}.secrets");
        foreach (var config in service.Get("configs").Items())
            Defined("configs", config.Get("source").Text(), config.Place, $"{path}.configs");
        foreach (var (place, name, dependency) in service.Get("depends_on").Entries())
        {
            if (
                Defined("services", name, place, $"{path}.depends_on")
                && !enabled.Contains(name)
                && dependency.Get("required").Text() != "false"
            )
                diagnostics.Error(
                    place,
                    $"{path}.depends_on",
                    $"none of the profiles of {name} is enabled; add --profile, or required: false"
                );
        }

        foreach (var (old, @new) in Synonyms)
        {
            if (
                service.Get(old) is { } one
                && @new.Split('.').Aggregate((Node?)service, Nodes.Get) is { } other
                && one.Text() != other.Text()
            )
                diagnostics.Error(one.Place, $"{path}.{old}", $"differs from {@new}; keep one of them");
        }
    }

    void Exclusive(Node? owner, string path, string one, string other)
    {
        if (owner.Get(one) is { } found && owner.Get(other) is not (null or MappingNode { Entries: [] }))
            diagnostics.Error(found.Place, $"{path}.{one}", $"can't be combined with {other}");
    }

    bool Defined(string kind, string? name, Place place, string path)
    {
        if (name is null or "" || project.Get(kind).Get(name) is not null)
            return true;
        if (diagnostics.IsFull)
            return false;
        var near = Spelling.Nearest(name, project.Get(kind).Entries().Select(each => each.Key));
        if (!diagnostics.HasErrorAt($"{kind}.{name}"))
            diagnostics.Error(
                place,
                path,
                $"{name} is not defined in the top-level {kind}{(near is null ? "" : $"; did you mean {near}?")}"
            );
        return false;
    }

    /// <summary>Takes away services that wait for none of the rest, until only cycles and their dependents are left.</summary>
    void Cycles(IReadOnlyList<string> enabled)
    {
        var waiting = enabled.ToDictionary(
            name => name,
            name => project.Get("services").Get(name).Get("depends_on").Entries()
        );
        var dependents = waiting
            .SelectMany(each => each.Value, (each, other) => (Name: each.Key, Awaited: other.Key))
            .ToLookup(each => each.Awaited, each => each.Name);
        var open = waiting.ToDictionary(
            each => each.Key,
            each => each.Value.Count(other => waiting.ContainsKey(other.Key))
        );
        Queue<string> free = new(enabled.Where(name => open[name] == 0));
        while (free.TryDequeue(out var name))
        {
            waiting.Remove(name);
            foreach (var dependent in dependents[name])
            {
                if (--open[dependent] == 0)
                    free.Enqueue(dependent);
            }
        }

        List<string> chain = [.. enabled.Where(waiting.ContainsKey).Take(1)];
        while (chain is [.., var last])
        {
            var next = waiting[last].First(each => waiting.ContainsKey(each.Key));
            if (chain.IndexOf(next.Key) is >= 0 and var start)
            {
                diagnostics.Error(
                    next.Place,
                    $"services.{last}.depends_on",
                    $"dependency cycle: {string.Join(" -> ", chain.Skip(start).Append(next.Key))}"
                );
                return;
            }

            chain.Add(next.Key);
        }
    }
}
