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
/// <param name="lastRouted">The service behind the hosts so far.</param>
sealed class DeployProject(ProjectScope scope, DeployTarget deploy, string? lastRouted)
{
    /// <summary>Stands for the star of a wildcard host, which a name can't have.</summary>
    public const string Wildcard = "x--wildcard";

    /// <summary>The services that get requests from the ingress.</summary>
    public List<ServiceShape> Routed { get; } = [];

    /// <summary>The services that are built here, and that the routed ones depend on, with their ports.</summary>
    public Dictionary<string, (int Main, List<int> All)> Backends { get; } = [];

    /// <summary>Null without <c>--host</c>.</summary>
    public SiteRoutes? Site { get; private set; }

    public List<string> Notes { get; } = [];

    public static string ImageOf(DeployTarget deploy, string project, string name) =>
        NamespaceImages.NameOf(
            deploy.Application,
            (deploy.Preview is null ? "" : $"{PreviewNames.ImageFolder}/")
                + (ComposeNames.ObjectName(project) is var own && own == deploy.Application ? name : $"{own}/{name}")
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
        root = scope.Project.OneOff is null ? WithSite(root) : root;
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

    Node WithSite(Node root)
    {
        var (hosts, services) = (deploy.Settings.Hosts, scope.Root["services"]);
        if (hosts.Count == 0)
        {
            if (Routed.Count == 0 && !deploy.Settings.HasNoSite)
                services.Error(
                    "none has a route; name the site's host with --host, or use --host none if there is no site. Later runs remember that"
                );
            return root;
        }

        if (WebService.Choose(scope, deploy.Settings.Service, lastRouted) is not { } web)
            return root;
        // A second route would lead past the access rules of the first.
        if (TraefikLabels.Of(web).Any())
            web.Source.Error(
                "has Traefik's labels, so its hosts come from them; remove them, or deploy with --host none"
            );
        else if (!TraefikLabels.IsTraefik(web) && scope.Traefik.MayGuardAll)
            web.Source.Error(
                "--host would lead past the middlewares of the file's Traefik; remove that service, or route by its labels with --host none"
            );
        var port = deploy.Settings.Port ?? WebService.PortOf(scope, web);
        if (port is null && scope.IsFinal)
            web.Source.Error("its port is not known; add EXPOSE to its Dockerfile, or name the port with --port");
        Routed.Add(web);
        Site = new(web.Name, [.. hosts.Select(host => host.Replace("*", Wildcard, StringComparison.Ordinal))], port);
        if (deploy.Settings.Service is null && lastRouted != web.Name && scope.Project.Selected.Count > 1)
            Notes.Add($"{hosts[0]} leads to {web.Name}; --service chooses another");
        // The ingress is the way in: a port of the node would bypass TLS, and keep a second pod from starting.
        return root.Change("services", all =>
            all.Change(web.Name, service => Unpublished(service, each => WebService.TargetOf(each) == $"{port}/tcp"))
        );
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

        // Docker's default would leave the application down after one crash.
        var isMain = Routed.Count == 0 && service.Get("build") is not null && !shape.MustComplete;
        if (
            shape is { Restart: null, IsSwarm: false }
            && (isMain || Routed.Contains(shape) || Backends.ContainsKey(shape.Name))
        )
            service = service.WithDefault("restart", "always");
        if (deploy.Preview is null)
            return shape.IsOneOff ? service : Unpublished(service, port => IsClosed(shape, port));
        RejectMountedEnvFiles(shape);
        if (service.Get("ports").Items().Count > 0)
            Notes.Add($"{shape.Name} publishes no ports in a preview, since they are production's");
        return Unpublished(service, _ => true);
    }

    /// <summary>Most ports of a Compose file are meant for a developer's machine. One that is open already stays so.</summary>
    bool IsClosed(ServiceShape shape, Node port)
    {
        if (port.Get("host_ip") is not null)
            return false;
        var (target, published) = (port.Get("target").Text(), port.Get("published").Text());
        var name = $"{published ?? target}/{port.Get("protocol").Text()}";
        var written = $"{published ?? target}:{target}";
        if (!scope.LiveOf(shape).Select(ProjectChanges.AppliedOf).SelectMany(Exposure.PortsOf).Contains(name))
        {
            Notes.Add(
                $"port {target} of {shape.Name} is not published; write 0.0.0.0:{written} to open it to everyone"
            );
            return true;
        }

        scope.Project.Diagnostics.Warn(
            port.Place,
            shape.Source["ports"].Path,
            $"is still open to everyone; remove it to close it, or write 0.0.0.0:{written}"
        );
        return false;
    }

    void RejectMountedEnvFiles(ServiceShape shape)
    {
        foreach (var mount in shape.Source["volumes"].Items.Where(each => each["type"].Text == "bind"))
        {
            var path = scope.Files.Absolute(mount["source"].Text ?? "", scope.Project.Directory);
            if (
                scope.Files.Import?.Paths.Contains(path) == true
                && !path.EndsWith(scope.Files.Import.Suffix, StringComparison.Ordinal)
            )
                mount.Error("would give the preview production's values; use env_file or secrets instead of the mount");
        }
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
    static Node Unpublished(Node service, Func<Node, bool> chosen)
    {
        var ports = service.Get("ports").Items().ToLookup(chosen);
        if (!ports[true].Any())
            return service;
        var exposed = WebService.TargetsOf(ports[true]).Select(port => Scalar(service.Place, port));
        return service
            .With("ports", new SequenceNode(service.Place, [.. ports[false]]))
            .With("expose", new SequenceNode(service.Place, [.. service.Get("expose").Items(), .. exposed]));
    }
}
