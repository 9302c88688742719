using Orchestrator.Compose.Files;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests.Text;
using static Orchestrator.Compose.Syntax.Nodes;

namespace Orchestrator.Compose.Loading;

/// <summary>Fills in what merged files leave implicit, as <c>docker compose config</c> shows it.</summary>
static class Defaults
{
    public static IReadOnlyList<string> ResourceKinds { get; } = ["networks", "volumes", "secrets", "configs"];

    /// <summary>What depends on the directory and the variables, which an included project has of its own.</summary>
    public static Node OfPaths(Node service, string directory, IReadOnlyDictionary<string, string> variables) =>
        service
            .Change("environment", environment =>
                environment.Map((name, value) => Inherited(name, value, variables) ?? value)
            )
            .Change("build", build => build.WithDefault("context", directory));

    public static Node OfProject(Node project, string name, IReadOnlyDictionary<string, string> variables)
    {
        project = project.With("version", null).With("name", Scalar(project.Place, name));
        project = project.Change("services", services => services.Map((_, service) => OfService(service, variables)));
        var networks = project.Get("networks") ?? Mapping(project.Place);
        if (
            networks.Get("default") is null
            && project.Get("services").Entries().Any(each => each.Value.Get("networks").Get("default") is not null)
        )
            project = project.With("networks", networks.With("default", Mapping(project.Place)));
        return ResourceKinds.Aggregate(project, (all, kind) =>
            all.Change(kind, resources =>
                resources.Map(
                    (key, each) =>
                        each.WithDefault("name", each.Get("external").Text() == "true" ? key : $"{name}_{key}")
                )
            )
        );
    }

    /// <summary>Puts the variables of <c>env_file</c> and the labels of <c>label_file</c> below the service's own.</summary>
    public static Node WithFiles(
        Node service,
        string name,
        IReadOnlyDictionary<string, string> variables,
        FileLoader loader,
        ProjectFiles files
    )
    {
        return Read(Read(service, "env_file", "environment"), "label_file", "labels");

        Node Read(Node service, string source, string target)
        {
            if (service.Get(source) is not { } list)
                return service;
            var (own, key) = (service.Get(target) ?? Mapping(list.Place), $"services.{name}.{source}");
            Dictionary<string, string> values = [];
            foreach (var item in list.Items())
            {
                var path = item.Text() ?? item.Get("path").Text() ?? "/dev/null";
                files.Guard(item.Place, key, () =>
                {
                    if (loader.Limits.IsExceeded || path == "/dev/null")
                        return;
                    var isRaw = item.Get("format") is not null;
                    if (source == "label_file")
                        loader.ReadEnvFile(path, files.ReadText(path, item.Place, key) ?? "", Outer, values, isRaw);
                    else
                        loader.AddEnvFile(
                            (path, item.Get("required").Text() != "false", isRaw),
                            item.Place,
                            key,
                            Outer,
                            values
                        );
                });
            }

            var read = Mapping(
                list.Place,
                values.Select(each =>
                    (each.Key, (Node?)(Scalar(list.Place, each.Value) with { Tag = Schema.EnvFileTag }))
                )
            );
            return service.With(source, null).With(target, Merging.Merge(read, own));

            string? Outer(string variable) => variables.GetValueOrDefault(variable) ?? own.Get(variable).Text();
        }
    }

    /// <summary>A variable without a value takes the project's; null if there is none.</summary>
    static Node? Inherited(string name, Node value, IReadOnlyDictionary<string, string> variables) =>
        !value.IsNull() ? value
        : variables.TryGetValue(name, out var text) ? Scalar(value.Place, text)
        : null;

    static Node OfService(Node service, IReadOnlyDictionary<string, string> variables)
    {
        if (service.Get("network_mode") is null && service.Get("networks").Entries().Count == 0)
            service = service.With("networks", Mapping(service.Place, ("default", Mapping(service.Place))));
        List<MappingEntry> implied = [];
        foreach (var link in service.Get("links").Items())
            Depend(link, link.Text()?.Split(':')[0], restart: true);
        foreach (
            var mode in ((string[])["network_mode", "ipc", "pid", "uts", "cgroup"]).Select(service.Get).OfType<Node>()
        )
            Depend(mode, mode.Text()?.Split(':') is ["service", var other] ? other : null, restart: true);
        foreach (var from in service.Get("volumes_from").Items())
            Depend(from, from.Text()?.Split(':') is [not "container" and var other, ..] ? other : null, restart: false);
        if (implied is [var first, ..])
        {
            var known = service.Get("depends_on") ?? Mapping(first.Value.Place);
            List<MappingEntry> entries = [.. known.Entries().UnionBy(implied, each => each.Key)];
            service = service.With("depends_on", new MappingNode(known.Place, entries) { Tag = known.Tag });
        }

        return service
            .Change("pull_policy", policy =>
                policy.Text() == "if_not_present" ? Scalar(policy.Place, "missing") : policy
            )
            .Change("build", build =>
                build.Get("dockerfile_inline") is null ? build.WithDefault("dockerfile", "Dockerfile") : build
            )
            .Change("build", build =>
                build.Change("args", args => args.Map((name, value) => Inherited(name, value, variables)))
            )
            .Change("ports", ports =>
                ports.Map((_, port) => port.WithDefault("protocol", "tcp").WithDefault("mode", "ingress"))
            )
            .Change("secrets", secrets =>
                secrets.Map((_, each) => each.WithDefault("target", $"/run/secrets/{each.Get("source").Text()}"))
            )
            .Change("depends_on", all =>
                all.Map(
                    (_, each) =>
                        each.WithDefault("condition", "service_started")
                            .With("required", each.Get("required") ?? Scalar(each.Place, true))
                )
            );

        void Depend(Node cause, string? other, bool restart)
        {
            if (other is not null)
                implied.Add(
                    new(
                        cause.Place,
                        other,
                        Mapping(cause.Place, ("restart", restart ? Scalar(cause.Place, true) : null))
                    )
                );
        }
    }
}
