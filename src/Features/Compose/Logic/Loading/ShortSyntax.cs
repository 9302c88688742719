using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests.Files;
using Orchestrator.Manifests.Text;
using static Orchestrator.Compose.Loading.Shapes;
using static Orchestrator.Compose.Syntax.Nodes;

namespace Orchestrator.Compose.Loading;

/// <summary>Rewrites the short syntaxes that have a grammar of their own as their long ones.</summary>
static class ShortSyntax
{
    static readonly string[] Propagations = ["private", "rprivate", "shared", "rshared", "slave", "rslave"];

    public static Node? Command(Node node, ShapeScope scope)
    {
        if (node is not ScalarNode)
            return List(Verbatim)(node, scope);
        if (Verbatim(node, scope).Text() is not { } text)
            return null;
        if (ShellWords.Split(text) is not { } split)
            return scope.Fail(node, "has an open quote or a stray parenthesis; write the command as a list");
        if (split.Operator is { } found)
            scope.Diagnostics.Warn(
                node.Place,
                scope.Path,
                $"no shell runs this command, so it ends at the {found}; use sh -c '...'"
            );
        return new SequenceNode(node.Place, [.. split.Words.Select(word => Scalar(node.Place, word))]);
    }

    public static Node? HealthTest(Node node, ShapeScope scope)
    {
        var test = List(Verbatim)(
            node is ScalarNode
                ? new SequenceNode(node.Place, [Scalar(node.Place, "CMD-SHELL"), node with { Tag = null }])
                : node,
            scope
        );
        return test.Items().Select(Nodes.Text).ToList() is [] or ["NONE", ..] or ["CMD" or "CMD-SHELL", _, ..]
            ? test
            : scope.Fail(
                node,
                "must be a string, or a list that starts with CMD or CMD-SHELL and goes on with the command"
            );
    }

    public static Shape Ports(Shape full) =>
        (node, scope) =>
        {
            var nested = List((item, at) => item is ScalarNode ? Port(item, at) : full(item, at))(node, scope);
            return nested is null
                ? null
                : new SequenceNode(
                    node.Place,
                    [.. nested.Items().SelectMany(each => each is SequenceNode range ? range.Items : [each])]
                );
        };

    /// <summary>Rewrites <c>[SOURCE:]TARGET[:OPTIONS]</c>, and resolves the source of a bind mount.</summary>
    public static Shape Volume(Shape full) =>
        (node, scope) =>
        {
            if (
                (node is ScalarNode ? Mount(node, scope) : node) is not { } written
                || full(written, scope) is not { } mount
            )
                return null;
            mount = mount.Change("target", target => Scalar(target.Place, CleanTarget(target.Text() ?? "")));
            if (mount.Get("type").Text() != "bind")
                return mount;
            if (mount.Get("source") is not { } source || source.Text() is not [var first, ..])
                return scope.Fail(node, "a bind mount needs a source");
            // What was written as an absolute path may be meant as one of the node.
            return mount.With(
                "source",
                first == '/' ? source with { Tag = Schema.AbsoluteTag }
                    : first == '~' && LocalPath(source, scope) is { } inHome ? inHome with { Tag = Schema.HomeTag }
                    : LocalPath(source, scope)
            );
        };

    public static Node? Device(Node node, ShapeScope scope) =>
        Verbatim(node, scope).Text()?.Split(':') switch
        {
            null => null,
            { Length: > 3 } => scope.Fail(node, "expected SOURCE[:TARGET[:PERMISSIONS]]"),
            var parts => Mapping(
                node.Place,
                ("source", Scalar(node.Place, parts[0])),
                ("target", Scalar(node.Place, parts is [_, [_, ..] target, ..] ? target : parts[0])),
                ("permissions", Scalar(node.Place, parts.ElementAtOrDefault(2) ?? "rwm"))
            ),
        };

    /// <summary>A list of <c>HOST=ADDRESS</c>, from a mapping or a list with <c>=</c> or <c>:</c>.</summary>
    public static Node? ExtraHosts(Node node, ShapeScope scope)
    {
        IEnumerable<Node> lines =
            node is MappingNode
                ? Dictionary(OneOrList(Verbatim))(node, scope)
                    .Entries()
                    .SelectMany(entry =>
                        entry
                            .Value.Items()
                            .Select(item =>
                                Scalar(item.Place, $"{Manifests.InputLimits.Shorten(entry.Key)}={item.Text()}")
                            )
                    )
                : List(Verbatim)(node, scope).Items();
        List<Node> hosts = [];
        foreach (var line in lines)
        {
            var text = line.Text() ?? "";
            if (
                text.Split(text.Contains('=', StringComparison.Ordinal) ? '=' : ':', 2)
                is [{ Length: > 0 and <= 253 } host, var addresses]
            )
                hosts.AddRange(
                    addresses.Split(',').Select(each => Scalar(line.Place, $"{host}={each.Trim('[', ']')}"))
                );
            else
                scope.Fail(line, "expected HOST=ADDRESS");
        }

        return new SequenceNode(node.Place, hosts);
    }

    /// <summary>A directory, unless it is a URL, an image or a service.</summary>
    public static Node? BuildContext(Node node, ShapeScope scope) =>
        node.Text() is { } text
        && (
            text.Contains("://", StringComparison.Ordinal)
            || ((string[])["service:", "git@", "github.com/"]).Any(prefix =>
                text.StartsWith(prefix, StringComparison.Ordinal)
            )
        )
            ? Verbatim(node, scope)
            : LocalPath(node, scope);

    static Node? Port(Node node, ShapeScope scope)
    {
        if (scope.Limits.IsExceeded || String(node, scope).Text() is not { } text)
            return null;
        var (ports, error) = PortSyntax.Parse(text);
        if (!scope.Limits.AllowPorts(ports.Count, node.Place, scope.Path))
            return null;
        var place = node.Place;
        return error is not null
            ? scope.Fail(node, error)
            : new SequenceNode(
                place,
                [
                    .. ports.Select(port =>
                        Mapping(
                            place,
                            ("host_ip", port.HostIp.Length > 0 ? Scalar(place, port.HostIp) : null),
                            ("target", Scalar(place, port.Target)),
                            ("published", port.Published.Length > 0 ? Scalar(place, port.Published) : null),
                            ("protocol", Scalar(place, port.Protocol))
                        )
                    ),
                ]
            );
    }

    static Node? Mount(Node node, ShapeScope scope)
    {
        if (Verbatim(node, scope).Text()?.Split(':') is not { } parts)
            return null;
        var hasDrive = parts is [[_], ['\\', ..], ..] or [[_], ['/', ..], ['/', ..], ..];
        if (hasDrive && !(SlashPath.IsOfWindows(scope.Directory) && parts.Length > 2))
            return scope.Fail(node, "a Windows path can't be mounted; use a path relative to the project");
        if (hasDrive)
            parts = [$"{parts[0]}:{parts[1]}", .. parts[2..]];
        if (parts.Length > 3 || parts.Contains(""))
            return scope.Fail(node, $"\"{node.Text()}\" is not [SOURCE:]TARGET[:OPTIONS]");
        var place = node.Place;
        var options = parts is [_, _, var list] ? list.Split(',') : [];
        string[] known = ["ro", "rw", "nocopy", "z", "Z", "cached", "delegated", "consistent", .. Propagations];
        // It may be a misspelt ro.
        foreach (var option in options.Except(known))
            scope.Fail(node, $"unknown mount option \"{option}\"; there are {string.Join(", ", known)}");
        return Mapping(
            place,
            ("type", Scalar(place, hasDrive || parts is [['.' or '/' or '~' or '\\', ..], _, ..] ? "bind" : "volume")),
            ("source", parts.Length > 1 ? Scalar(place, parts[0]) : null),
            ("target", Scalar(place, parts.Length > 1 ? parts[1] : parts[0])),
            ("read_only", options.LastOrDefault(each => each is "ro" or "rw") == "ro" ? Scalar(place, true) : null),
            ("volume", options.Contains("nocopy") ? Mapping(place, ("nocopy", Scalar(place, true))) : null),
            (
                "bind",
                Mapping(place, ("propagation", Option(Propagations)), ("selinux", Option("z", "Z")))
                    is { Entries: [_, ..] } bind
                    ? bind
                    : null
            )
        );

        Node? Option(params string[] words) =>
            options.LastOrDefault(words.Contains) is { } word ? Scalar(place, word) : null;
    }

    static string CleanTarget(string path) =>
        path.StartsWith('/')
            ? SlashPath.TrimEndingDirectorySeparator(SlashPath.GetFullPath(path, "/"))
            : path.TrimEnd('/');
}
