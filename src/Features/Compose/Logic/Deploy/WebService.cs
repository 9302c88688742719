using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests.Files;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Compose.Deploy;

/// <summary>Finds the service that a host name leads to, and the ports of services.</summary>
static partial class WebService
{
    static readonly string[] UsualNames = ["web", "app", "frontend", "www"];

    /// <summary>Among several, such as the 22 and 3000 of a Git server.</summary>
    static readonly int[] UsualPorts = [80, 8080, 8000, 3000, 5000];

    /// <summary>Of databases, queues and mail, which a Compose file publishes for the developer's tools.</summary>
    static readonly int[] OtherProtocols = [25, 1025, 1433, 3306, 4222, 5432, 5672, 6379, 9092, 11211, 27017];

    /// <param name="last">Where the hosts have led so far, which settles a doubt.</param>
    /// <returns>Null after an error.</returns>
    public static ServiceShape? Choose(ProjectScope project, string? named, string? last)
    {
        var all = project.Selected.Where(each => !each.MustComplete && !each.IsScheduled).ToList();
        var open = all.FindAll(each => !IsInternal(project, each));
        var found = named is null
            ? Obvious(project, open) ?? open.Find(each => ComposeNames.LabelValue(each.Name) == last)
            : all.Find(each => each.Name == named);
        if (found is null)
            project
                .Root["services"]
                .Error(
                    $"{(named is null ? "which one serves the host?" : $"{named} is none that keeps running;")} choose one of {string.Join(", ", all.Select(each => each.Name))} with --service"
                );
        return found;
    }

    /// <summary>A wrong guess would lead past a proxy that asks for a login, or to a developer's tool.</summary>
    static ServiceShape? Obvious(ProjectScope project, List<ServiceShape> all)
    {
        if (all is [var only])
            return only;
        var publishing = all.FindAll(each => MayBeHttp(TargetsOf(each.Source.Node.Get("ports").Items())));
        if (publishing.FindAll(PublishesWebPort) is [var front])
            return front;
        var exposing = all.FindAll(each =>
            MayBeHttp(each.Source.Node.Get("expose").Items().Select(port => port.Text() ?? ""))
        );
        var (named, built) = (
            all.FindAll(each => UsualNames.Contains(each.Name)),
            all.FindAll(each => each.Source.Node.Get("build") is not null)
        );
        List<ServiceShape>[] signs = [publishing, exposing, named, built];
        if (Array.Find(signs, some => some.Count > 0) is not [var likely])
            return null;
        var rivals =
            named.Contains(likely) ? []
            : built.Contains(likely) ? named
            : named.Union(built);
        return
            rivals.All(rival => DependsOn(likely, rival))
            && (publishing.Count > 0 || !all.Exists(other => MayBeProxyOf(other, likely)))
            ? likely
            : null;

        static bool MayBeHttp(IEnumerable<string> ports) => Numbers(ports).Except(OtherProtocols).Any();

        static bool PublishesWebPort(ServiceShape service) =>
            service.Source.Node.Get("ports").Items().Any(port => port.Get("published").Text() is "80" or "443");

        bool DependsOn(ServiceShape service, ServiceShape other) =>
            project.Project.DependenciesOf(service.Name).Any(each => each.Name == other.Name);

        bool MayBeProxyOf(ServiceShape other, ServiceShape service) =>
            other.Source.Node.Get("image").Text() is { } image
            && image != service.Source.Node.Get("image").Text()
            && DependsOn(other, service);
    }

    static bool IsInternal(ProjectScope project, ServiceShape service) =>
        service.Source.Node.Get("networks").Entries() is [_, ..] networks
        && networks.All(each => project.Root.Node.Get("networks").Get(each.Key).Get("internal").Text() == "true");

    /// <summary>The likeliest port for HTTP; null if none is known.</summary>
    public static int? PortOf(ProjectScope project, ServiceShape service)
    {
        var published = service.Source.Node.Get("ports").Items();
        return Numbers(TargetsOf(published.Where(port => port.Get("published").Text() == "80")))
            .Select(port => (int?)port)
            .FirstOrDefault()
            ?? Declared(project, service).Select(Likeliest).FirstOrDefault(port => port is not null);
    }

    /// <summary>Empty unless each is one TCP port.</summary>
    public static List<int> AllPortsOf(ProjectScope project, ServiceShape service) =>
        Declared(project, service).SelectMany(texts => texts).ToList() is var all && Numbers(all).Count() == all.Count
            ? [.. Numbers(all).Distinct().Order()]
            : [];

    /// <summary>Empty if the service is not built, or the file can't be read, which the conversion reports.</summary>
    public static string DockerfileOf(ProjectScope project, Node? build)
    {
        if (build.Get("dockerfile_inline").Text() is { } inline)
            return inline;
        if (build is null || build.Get("context").Text() is not { } context || !SlashPath.IsRooted(context))
            return "";
        var path = project.Files.Absolute(build.Get("dockerfile").Text() ?? "Dockerfile", context);
        return project.Project.Diagnostics.Muted(() => project.Files.ReadText(path, build.Place, "")) ?? "";
    }

    public static string TargetOf(Node port) => $"{port.Get("target").Text()}/{port.Get("protocol").Text() ?? "tcp"}";

    public static IEnumerable<string> TargetsOf(IEnumerable<Node> ports) => ports.Select(TargetOf);

    /// <summary>The likeliest port for HTTP of a Dockerfile's EXPOSE; null without one.</summary>
    public static int? PortOf(string dockerfile) => Likeliest(Exposed(dockerfile));

    /// <summary>The most specific source first. The Dockerfile stands in for an image that is not built yet.</summary>
    static IEnumerable<IEnumerable<string>> Declared(ProjectScope project, ServiceShape service)
    {
        var source = service.Source.Node;
        yield return TargetsOf(source.Get("ports").Items());
        yield return source.Get("expose").Items().Select(each => each.Text() ?? "");
        yield return project.ImageOf(service)?.Ports ?? Exposed(DockerfileOf(project, source.Get("build")));
    }

    static IEnumerable<string> Exposed(string dockerfile) =>
        Expose().Matches(dockerfile).SelectMany(line => line.Groups[1].Captures, (_, port) => port.Value);

    static int? Likeliest(IEnumerable<string> ports) =>
        Numbers(ports)
            .OrderBy(port => (uint)Array.IndexOf(UsualPorts, port))
            .ThenBy(port => port)
            .Select(port => (int?)port)
            .FirstOrDefault();

    static IEnumerable<int> Numbers(IEnumerable<string> ports) =>
        from text in ports
        let parts = text.Split('/')
        where parts is [_] or [_, "tcp"]
        let port = ushort.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0
        where port > 0
        select port;

    [GeneratedRegex(@"^[ \t]*EXPOSE(?:[ \t]+(\S+))+", RegexOptions.Multiline | RegexOptions.IgnoreCase)]
    private static partial Regex Expose();
}
