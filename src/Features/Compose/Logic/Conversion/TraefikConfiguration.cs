using System.Text.RegularExpressions;
using Orchestrator.Compose.Files;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Files;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Compose.Conversion;

/// <summary>Reads a Traefik service's static configuration file as the flags that mean the same.</summary>
sealed partial class TraefikConfiguration(ProjectScope project, ServiceShape service)
{
    /// <summary>Where Traefik looks, in its order. Its image runs as root, in /.</summary>
    static readonly string[] DefaultPaths =
    [
        .. from stem in (string[])["/etc/traefik/traefik", "/root/.config/traefik", "/traefik"]
        from extension in (string[])["toml", "yaml", "yml"]
        select $"{stem}.{extension}",
    ];

    /// <param name="flags">Those of its command and variables.</param>
    /// <returns>Null if it has a file that can't be read here, and that may restrict any route.</returns>
    public List<(string Name, string Value)>? Read(IReadOnlyList<(string Name, string Value)> flags)
    {
        var named = flags
            .Where(flag => flag.Name == "configfile")
            .Select(flag => SlashPath.GetFullPath(flag.Value, "/"))
            .ToList();
        var mayBeHidden = service.Source.Node.Get("build") is not null;
        foreach (var path in named.Concat(DefaultPaths))
        {
            var (text, isMounted, isCovered) = Find(path);
            if (text is not null)
                return path.EndsWith(".toml", StringComparison.Ordinal) ? OfToml(text) : OfYaml(text);
            if (isMounted || named.Contains(path))
                return null;
            mayBeHidden |= isCovered;
        }

        // Traefik ignores its flags when it finds a file, so whoever names a provider there has none.
        return mayBeHidden && !flags.Any(flag => flag.Name.StartsWith("providers.", StringComparison.Ordinal))
            ? null
            : [];
    }

    /// <returns>The file's text, or whether it or a directory above it comes from outside the project.</returns>
    (string? Text, bool IsMounted, bool IsCovered) Find(string path)
    {
        foreach (var use in service.Source.Node.Get("configs").Items())
        {
            var name = use.Get("source").Text() ?? "";
            if (SlashPath.GetFullPath(use.Get("target").Text() ?? name, "/") != path)
                continue;
            var config = project.Root.Node.Get("configs").Get(name);
            return (
                config.Get("content").Text() ?? (config.Get("file").Text() is { } file ? ReadInProject(file) : null),
                true,
                false
            );
        }

        var (mount, target) = service
            .Source.Node.Get("volumes")
            .Items()
            .Select(each => (Mount: each, Target: SlashPath.GetFullPath(each.Get("target").Text() ?? "", "/")))
            .Where(each => ProjectFiles.IsBelow(path, each.Target))
            .OrderByDescending(each => each.Target.Length)
            .FirstOrDefault();
        if (mount is null)
            return (null, false, false);
        if (mount.Get("type").Text() != "bind" || mount.Get("source").Text() is not { } source || !IsInProject(source))
            return (null, target == path, true);
        return (
            ReadInProject(target == path ? source : SlashPath.Join(source, SlashPath.GetRelativePath(target, path))),
            target == path,
            false
        );
    }

    bool IsInProject(string path)
    {
        var isInside = false;
        project.Files.Guard(service.Source.Place, service.Source.Path, () =>
            isInside = project.Files.IsInProject(Absolute(path))
        );
        return isInside;
    }

    string? ReadInProject(string path)
    {
        var (files, source) = (project.Files, service.Source);
        string? text = null;
        files.Guard(source.Place, source.Path, () =>
        {
            if (IsInProject(path) && files.Stat(Absolute(path))?.Kind == FileKind.File)
                text = files.ReadText(Absolute(path), source.Place, source.Path);
        });
        return text;
    }

    string Absolute(string path) => project.Files.Absolute(path, project.Project.Directory);

    static List<(string, string)>? OfYaml(string text)
    {
        List<Problem> problems = [];
        var documents = YamlText.Read("traefik.yml", text, problems);
        return problems.Count > 0 ? null : [.. documents.SelectMany(root => Flatten("", root))];
    }

    static IEnumerable<(string, string)> Flatten(string name, Node node) =>
        node.Entries() is [_, ..] entries
            ? entries.SelectMany(each => Flatten(Below(name, each.Key), each.Value))
            :
            [
                (
                    name,
                    node is SequenceNode
                        ? string.Join(',', node.Items().Select(item => item.Text()))
                        : node.Text() ?? "true"
                ),
            ];

    /// <summary>Tables, and keys with a scalar or a list of them. Other TOML is not read, unless it concerns no route.</summary>
    static List<(string, string)>? OfToml(string text)
    {
        List<(string, string)> flags = [];
        var table = "";
        foreach (Match statement in TomlStatement().Matches(text))
        {
            if (statement.Groups["table"] is { Success: true } header)
                table = Below("", header.Value);
            else if (statement.Groups["key"] is { Success: true } key)
                flags.Add(
                    (
                        Below(table, key.Value),
                        string.Join(',', statement.Groups["value"].Captures.Select(each => each.Value.Trim('"', '\'')))
                    )
                );
            else if (statement.Groups["other"].Success && table.Split('.')[0] is "" or "entrypoints" or "providers")
                return null;
        }

        return flags;
    }

    static string Below(string name, string key) =>
        $"{name}.{string.Concat(key.Where(each => each is not ('"' or '\'' or ' ')))}"
            .TrimStart('.')
            .ToLowerInvariant();

    [GeneratedRegex(
        """
            \#.*
            | \[\[?(?<table>[-\w."'\ ]+)\]\]?
            | (?<key>[-\w."']+)[\ \t]*=[\ \t]*
              (?: \[(?>\s+|,|\#.*|(?<value>"[^"\n]*"|'[^'\n]*'|[-\w.]+))*\] | (?<value>"[^"\n]*"|'[^'\n]*'|[-\w.]+) )
            | (?<other>\S.*)
            """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex TomlStatement();
}
