using Orchestrator.Compose.Files;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests.Files;
using Orchestrator.Model.Storage;

namespace Orchestrator.Compose.Conversion;

/// <summary>How the bind mounts of all services relate: which overlap, which claims hold them, who shares a node.</summary>
sealed class BindLayout
{
    /// <summary>How many directories above an earlier checkout a mounted path is looked for.</summary>
    const int MaxCheckoutDepth = 16;

    readonly ProjectScope _project;
    readonly List<BindUse> _uses = [];
    readonly HashSet<string> _mounted,
        _written,
        _aboveWritten,
        _inHome,
        _groupsAtHome;
    readonly Dictionary<string, BindClaim> _claims = [];
    readonly Dictionary<string, string> _groups = [];

    public BindLayout(ProjectScope project)
    {
        _project = project;
        foreach (var service in project.Services.Values.Where(each => !each.IsGlobal || IsSingleNode))
            Read(service);
        var own = _uses.FindAll(use => !use.IsOfNode);
        _mounted = [.. own.Select(use => use.Path)];
        _written = [.. own.Where(use => !use.IsReadOnly).Select(use => use.Path)];
        _aboveWritten = [.. _written.SelectMany(Ancestors)];
        _inHome = [.. own.Where(use => use.IsInHome).Select(use => use.Path)];
        FindClaims();
        foreach (var use in own.Where(use => IsWritten(use.Path)))
            Join(use.Service.Name, RootOf(use.Path));
        _groupsAtHome = [.. _uses.Where(NeedsHome).Select(use => GroupOf(use.Service.Name))];
    }

    public ProjectHome? Home => _project.Target.Cluster?.Home;

    public bool IsSingleNode => Home is not null && _project.Target.Cluster?.Nodes.Count == 1;

    /// <summary>Every node has its own, so they tie a service to none.</summary>
    public static bool IsOnEveryNode(string path) =>
        path is "/etc/localtime" or "/etc/timezone" || Path.GetFileName(path) == "docker.sock";

    /// <summary>Whether a service can write to the path, or to something in it.</summary>
    public bool IsWritten(string path) => _aboveWritten.Contains(path) || Ancestors(path).Any(_written.Contains);

    /// <summary>Whether the service runs on the node that has the project's directory.</summary>
    public bool IsAtHome(ServiceShape service) => Home is not null && _groupsAtHome.Contains(GroupOf(service.Name));

    /// <summary>The same text for all services that have to share a node.</summary>
    public string GroupOf(string service)
    {
        while (_groups.TryGetValue(service, out var next))
            service = next;
        return service;
    }

    /// <summary>The innermost existing claim that holds a path. Data stays where it is, whatever the file says later.</summary>
    public BindClaim? ClaimOf(string path) =>
        Ancestors(path).Select(_claims.GetValueOrDefault).FirstOrDefault(each => each is not null);

    public IEnumerable<BindClaim> ClaimsBelow(string path) =>
        _claims
            .Values.Where(each => each.Path != path && ProjectFiles.IsBelow(each.Path, path))
            .OrderBy(each => each.Path, StringComparer.Ordinal);

    /// <summary>One claim for a path and all that overlap it.</summary>
    public BindClaim NewClaim(string path) => ClaimAt(IsWritten(path) ? RootOf(path) : path);

    public BindClaim BareClaim(string path) => new(path, Relative(path), IsBare: true);

    /// <summary>The path from <c>~</c>; null unless the file has it so.</summary>
    public string? HomePathOf(string path) => _inHome.Contains(path) ? KeyOf(path) : null;

    /// <summary>
    /// The name of a global service's directory on each node. Such a name starts from the project, so a path from
    /// <c>~</c> keeps the one that the service has from another checkout.
    /// </summary>
    public string NodeDirectoryOf(ServiceShape service, string path, bool isInHome)
    {
        var own = BareClaim(path).Name;
        var mounted = _project
            .LiveOf(service)
            .SelectMany(each => ProjectChanges.PodSpecOf(each)?.Volumes ?? [])
            .Select(volume => Path.GetFileName(volume.HostPath?.Path))
            .ToHashSet();
        if (!isInHome || mounted.Contains(own))
            return own;
        var names =
            from start in Ancestors(path).Skip(1)
            from depth in Enumerable.Range(1, MaxCheckoutDepth)
            let key = string.Concat(Enumerable.Repeat("../", depth)) + SlashPath.GetRelativePath(start, path)
            where !IsMountedBy(service, Absolute(key))
            select new BindClaim(path, key, IsBare: true).Name;
        return names.FirstOrDefault(mounted.Contains) ?? own;
    }

    /// <summary>A path of this checkout in the directory on the node.</summary>
    public string AtHome(ProjectHome home, string path) =>
        home.IsHere ? path
        : KeyOf(path) is ['~', .. var rest] && _inHome.Contains(path) ? SlashPath.GetFullPath(home.UserHome + rest, "/")
        : SlashPath.GetFullPath(Relative(path), home.Directory);

    static IEnumerable<string> Ancestors(string? path)
    {
        for (; path is not null; path = SlashPath.GetDirectoryName(path))
            yield return path;
    }

    static bool IsMountedBy(ServiceShape service, string path) =>
        service.Source.Node.Get("volumes").Items().Any(mount => mount.Get("source").Text() == path);

    string RootOf(string path) => Ancestors(path).LastOrDefault(_mounted.Contains) ?? path;

    BindClaim ClaimAt(string path) => new(path, KeyOf(path), IsBare: false);

    string Relative(string path) => SlashPath.GetRelativePath(_project.Project.Directory, path);

    string KeyOf(string path) =>
        _inHome.Contains(path) ? $"~/{SlashPath.GetRelativePath(Absolute("~"), path)}" : Relative(path);

    string Absolute(string path) => _project.Files.Absolute(path, _project.Project.Directory);

    // A service that already runs on another node keeps that node's absolute paths.
    bool NeedsHome(BindUse use) =>
        !use.Service.IsLegacy
        && (
            use.IsOfNode
                ? !use.Service.IsSwarm && !IsOnEveryNode(use.Path) && !_project.RunsAwayFromHome(use.Service)
                : IsWritten(use.Path) && ClaimOf(use.Path) is null
        );

    void FindClaims()
    {
        if (_project.Target.Cluster is not { } cluster)
            return;
        var recorded =
            from claim in cluster.Live.OfType<PersistentVolumeClaim>()
            let key = claim.Metadata.Annotations.GetValueOrDefault(BindClaim.PathAnnotation)
            where key is not null
            select new BindClaim(
                Absolute(claim.Metadata.Annotations.GetValueOrDefault(BindClaim.HomePathAnnotation, key)),
                key,
                IsBare: claim.Name.StartsWith(BindClaim.BarePrefix, StringComparison.Ordinal)
            );
        // Release 0.2 recorded no path, so its claims are found by name.
        var guessed = _mounted.SelectMany(Ancestors).Distinct().Select(BareClaim);
        foreach (
            var claim in recorded
                .Concat(guessed)
                .Where(each => cluster.Claims.Contains(each.Name))
                .OrderBy(each => (!each.IsBare, each.Key != Relative(each.Path)))
        )
            _claims.TryAdd(claim.Path, claim);
    }

    // By nodes, because looking up a Setting would report the keys of services that are not selected.
    void Read(ServiceShape service)
    {
        var source = service.Source.Node;
        foreach (
            var other in source
                .Get("volumes_from")
                .Items()
                .Select(each => each.Text()?.Split(':')[0])
                .Append(service.NetworkOwner)
                .OfType<string>()
        )
            Join(service.Name, other);
        foreach (var mount in source.Get("volumes").Items())
        {
            var (from, isBind) = (mount.Get("source"), mount.Get("type").Text() == "bind");
            var volume = isBind ? null : _project.Root.Node.Get("volumes").Get(from.Text() ?? "");
            var options = volume.Get("driver_opts");
            var flags = options.Get("o").Text()?.Split(',') ?? [];
            var device = flags.Contains("bind") || flags.Contains("rbind") ? options.Get("device").Text() : null;
            if ((isBind ? from.Text() : device) is { } text)
                _project.Files.Guard(mount.Place, service.Source.Path, () =>
                {
                    var path = Absolute(
                        SlashPath.Join(text, isBind ? null : mount.Get("volume").Get("subpath").Text())
                    );
                    var isOfNode =
                        (from?.Tag == Schema.AbsoluteTag || device is ['/', ..]) && !_project.Files.IsInProject(path);
                    var isReadOnly = mount.Get("read_only").Text() == "true" || flags.Contains("ro");
                    _uses.Add(
                        new(service, path, isReadOnly, isOfNode, from?.Tag == Schema.HomeTag || device is ['~', ..])
                    );
                });
            else if (volume is not null && options is null)
                Join(service.Name, $"volume {volume.Get("name").Text()}");
        }
    }

    void Join(string one, string other)
    {
        if (GroupOf(one) != GroupOf(other))
            _groups[GroupOf(one)] = GroupOf(other);
    }

    sealed record BindUse(ServiceShape Service, string Path, bool IsReadOnly, bool IsOfNode, bool IsInHome);
}
