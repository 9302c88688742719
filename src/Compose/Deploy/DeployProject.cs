using System.Text.RegularExpressions;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Files;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests.Text;
using Orchestrator.Model.Meta;
using static Orchestrator.Compose.Syntax.Nodes;

namespace Orchestrator.Compose.Deploy;

/// <summary>Rewrites a project into the Compose file that its user would otherwise write for production, or for a preview.</summary>
sealed class DeployProject(ProjectScope scope, DeployTarget deploy)
{
    /// <summary>In the labels that stand for <c>--host</c>.</summary>
    public const string Router = "orch-deploy";

    /// <summary>Stands for the star of a wildcard host, which a rule can't have.</summary>
    public const string Wildcard = "x--wildcard";

    /// <summary>The services that get requests from the ingress.</summary>
    public List<ServiceShape> Routed { get; } = [];

    /// <summary>The services that are built here, and that the routed ones depend on, with their ports.</summary>
    public Dictionary<string, (int Main, List<int> All)> Backends { get; } = [];

    public List<string> Notes { get; } = [];

    public static string ImageOf(DeployTarget deploy, string project, string name) =>
        NamespaceImages.NameOf(
            deploy.Application,
            ComposeNames.ObjectName(project) is var own && own == deploy.Application ? name : $"{own}/{name}"
        )
        // Pods name digests, so one tag does for all previews, and none is left behind.
        + (deploy.Preview is null ? "" : $":{PreviewNames.ImageTag}");

    public Project Rewrite()
    {
        if (scope.Project.Root is not { } root)
            return scope.Project;
        Routed.AddRange(
            scope.Selected.Where(each =>
                scope.Traefik.IsEnabled(each) && TraefikLabels.ObjectsOf(each, "routers").Any()
            )
        );
        root = WithRoute(root);
        FindBackends();
        var images = BuiltImages();
        root = root.Change("services", all =>
            all.Map(
                (name, service) =>
                    scope.Project.Selected.Contains(name) ? OfService(scope.Services[name], service, images) : service
            )
        );
        if (deploy.Preview is not null)
            root = root.Change("networks", all =>
                all.Map(
                    (name, network) =>
                        network.With("external", null).With("name", Scalar(network.Place, $"{scope.Name}_{name}"))
                )
            );
        return scope.Project with { Root = root };
    }

    Node WithRoute(Node root)
    {
        var (hosts, services) = (deploy.Settings.Hosts, scope.Root["services"]);
        if (hosts.Count == 0)
        {
            if (Routed.Count == 0)
                services.Error("none has a route; name the site's host with --host, which later runs remember");
            return root;
        }

        if (WebService.Choose(scope, deploy.Settings.Service) is not { } web)
            return root;
        // A second route would lead past the access rules of the first.
        if (TraefikLabels.Of(web).Any())
            web.Source.Error(
                "has Traefik's labels, so its hosts come from them; remove them, or deploy with --host none"
            );
        var port = deploy.Settings.Port ?? WebService.PortOf(scope, web);
        if (port is null && scope.IsFinal)
            web.Source.Error("its port is not known; add EXPOSE to its Dockerfile, or name the port with --port");
        Routed.Add(web);
        if (WebService.TargetsOf(web.Source.Node.Get("ports").Items()).Contains($"{port}/tcp"))
            Notes.Add($"port {port} of {web.Name} is served by the ingress, and is not published");
        var (place, own) = (web.Source.Place, $"{Router}-{web.ObjectName}");
        var rule = string.Join(
            " || ",
            hosts.Select(host => $"Host(`{host.Replace("*", Wildcard, StringComparison.Ordinal)}`)")
        );
        return root.Change("services", all => all.Change(
                web.Name,
                service =>
                    // The ingress is the way in: a port of the node would bypass TLS, and keep a second pod from starting.
                    Unpublished(service, each => each == $"{port}/tcp")
                        .With(
                            "labels",
                            (service.Get("labels") ?? Mapping(place))
                                .With("traefik.enable", Scalar(place, "true"))
                                .With($"traefik.http.routers.{own}.rule", Scalar(place, rule))
                                .With(
                                    $"traefik.http.services.{own}.loadbalancer.server.port",
                                    Scalar(place, $"{port ?? 80}")
                                )
                        )
            ));
    }

    void FindBackends()
    {
        var needed = Routed.ConvertAll(each => each.Name);
        for (var i = 0; i < needed.Count; i++)
            needed.AddRange([.. scope.Project.DependenciesOf(needed[i]).Select(each => each.Name).Except(needed)]);
        foreach (var service in scope.Selected.Except(Routed).Where(each => needed.Contains(each.Name)))
        {
            if (
                service is { Kind: Model.Workloads.Deployment.KindName, NetworkOwner: null }
                && service.Source.Node.Get("build") is not null
                && WebService.AllPortsOf(scope, service) is [var first, ..] ports
            )
                Backends[service.Name] = (WebService.PortOf(scope, service) ?? first, ports);
        }
    }

    /// <summary>The new name of each image that a service builds, by the name in the file.</summary>
    Dictionary<string, string> BuiltImages()
    {
        Dictionary<string, string> images = [];
        foreach (var service in scope.Selected.Where(each => each.Source.Node.Get("build") is not null))
        {
            var name = service.Source.Node.Get("image").Text()
                ?? $"{ComposeNames.ObjectName(scope.Name)}-{service.ObjectName}";
            foreach (
                var tag in service
                    .Source.Node.Get("build")
                    .Get("tags")
                    .Items()
                    .Select(each => each.Text())
                    .OfType<string>()
                    .Append(name)
            )
                images[Untagged(tag)] = ImageOf(deploy, scope.Name, service.ObjectName);
        }

        return images;
    }

    Node OfService(ServiceShape shape, Node service, Dictionary<string, string> images)
    {
        var place = service.Place;
        if (service.Get("build") is { } build)
        {
            RejectMountedSource(shape, build);
            service = service
                .With("image", Scalar(place, ImageOf(deploy, scope.Name, shape.ObjectName)))
                .With(
                    "build",
                    WithBases(build.With("tags", null), images, ImageOf(deploy, scope.Name, shape.ObjectName))
                );
        }
        else if (images.TryGetValue(Untagged(service.Get("image").Text() ?? ""), out var built))
            service = service.With("image", Scalar(place, built));

        // Docker's default would leave the site down after one crash.
        if (shape is { Restart: null, IsSwarm: false } && (Routed.Contains(shape) || Backends.ContainsKey(shape.Name)))
            service = service.WithDefault("restart", "always");
        if (deploy.Preview is not null && service.Get("ports").Items().Count > 0)
            Notes.Add($"{shape.Name} publishes no ports in a preview, since they are production's");
        return deploy.Preview is null ? service : Unpublished(service, _ => true);
    }

    /// <summary>A Dockerfile may start from another service's image, by the name that it has lost.</summary>
    Node WithBases(Node build, Dictionary<string, string> images, string own)
    {
        var text = WebService.DockerfileOf(scope, build);
        var contexts = build.Get("additional_contexts") ?? Mapping(build.Place);
        foreach (var (old, image) in images.Where(each => each.Value != own))
        {
            foreach (
                Match use in Regex.Matches(
                    text,
                    $@"(?:^\s*FROM\s+(?:--\S+\s+)*|from=)({Regex.Escape(old)}(?::latest)?)(?![^\s,])",
                    RegexOptions.Multiline | RegexOptions.IgnoreCase
                )
            )
                contexts = contexts.WithDefault(use.Groups[1].Value, $"docker-image://{image}");
        }

        return contexts.Entries().Count == 0 ? build : build.With("additional_contexts", contexts);
    }

    /// <summary>The usual mount for development. Copying new code into it would change the release that serves.</summary>
    void RejectMountedSource(ServiceShape shape, Node build)
    {
        foreach (var mount in shape.Source["volumes"].Items)
        {
            if (
                mount["type"].Text == "bind"
                && !mount["read_only"].IsTrue
                && mount["source"].Text is { } source
                && build.Get("context").Text() is { } context
                && ProjectFiles.IsBelow(context, scope.Files.Absolute(source, scope.Project.Directory))
            )
                mount.Error(
                    "mounts the source over the image, so no release could be kept or taken back; remove the mount, or leave its file out with -f"
                );
        }
    }

    static string Untagged(string image) =>
        image.EndsWith(":latest", StringComparison.Ordinal) ? image[..^":latest".Length] : image;

    /// <summary>The ports stay exposed, which tells a server from a job.</summary>
    static Node Unpublished(Node service, Func<string, bool> chosen)
    {
        var ports = service.Get("ports").Items().ToLookup(port => chosen(WebService.TargetsOf([port]).Single()));
        if (!ports[true].Any())
            return service;
        var exposed = WebService.TargetsOf(ports[true]).Select(port => Scalar(service.Place, port));
        return service
            .With("ports", new SequenceNode(service.Place, [.. ports[false]]))
            .With("expose", new SequenceNode(service.Place, [.. service.Get("expose").Items(), .. exposed]));
    }
}
