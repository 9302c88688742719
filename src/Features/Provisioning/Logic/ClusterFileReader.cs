using System.Text.RegularExpressions;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Checking;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Provisioning;

/// <summary>Reads a cluster.yaml, and reports every mistake with its line.</summary>
public sealed partial class ClusterFileReader
{
    internal const string NameRule = "at most 64 lower-case letters, digits, - and .";

    const string AddressRule = "an IPv4 address, such as 10.0.0.1";

    static readonly string[] Roles = [HostSpec.Server, HostSpec.Agent, HostSpec.Ingress];

    readonly List<Problem> _problems = [];

    /// <returns>The file only if there is no problem.</returns>
    public static (ClusterFile? File, IReadOnlyList<Problem> Problems) Read(string path, string text)
    {
        if (PastedText.Clean(new(path, text)).Causes is [_, ..] pasted)
            return (null, pasted);
        ClusterFileReader reader = new();
        var documents = YamlText.Read(path, text, reader._problems);
        if (reader._problems.Count > 0)
            return (null, reader._problems);
        if (documents is not [MappingNode root])
            return (null, [new(new(path, 1, 1), "", "expected one YAML document with `name` and `hosts`")]);
        var file = reader.Cluster(root);
        return (reader._problems.Count == 0 ? file : null, [.. reader._problems.OrderBy(each => each.Place.Line)]);
    }

    ClusterFile Cluster(MappingNode root)
    {
        foreach (var repeated in RepeatedKeys.In(root))
            Report(repeated.Place, repeated.Key, "duplicate key");
        CheckKeys(root, required: ["name", "hosts"], optional: ["vip", "options"]);
        var name = Text(root, "name", NamePattern(), NameRule);
        var vip = Text(root, "vip", AddressPattern(), AddressRule);
        var options = Options(root);
        List<HostSpec> hosts = [];
        if (root.Find("hosts") is SequenceNode list)
        {
            hosts.AddRange(list.Items.Select(item => Host(item, options, vip)).OfType<HostSpec>());
            if (_problems.Count == 0 && !hosts.Exists(host => host.IsServer))
                Report(list.Place, "hosts", "at least one needs the role server");
        }
        else if (root.Find("hosts") is { } other)
            Report(other.Place, "hosts", $"expected a list, found {other.Described}");

        CheckUnique(hosts, "ssh", host => host.Ssh);
        CheckUnique(hosts, "name", host => host.Name);
        CheckUnique(hosts, "address", host =>
            host.Options.GetValueOrDefault("behind-nat")?.IsTrue == true ? null : host.Address
        );
        return new(name ?? "", hosts);
    }

    HostSpec? Host(Node node, Dictionary<string, Setting> shared, string? vip)
    {
        if (node is not MappingNode host)
        {
            Report(node.Place, "hosts", $"expected a mapping with `ssh` and `roles`, found {node.Described}");
            return null;
        }

        CheckKeys(host, required: ["ssh", "roles"], optional: ["name", "address", "options"]);
        var ssh = Text(host, "ssh", DestinationPattern(), "HOST, USER@HOST or ssh://USER@HOST:PORT");
        var (name, address) = (
            Text(host, "name", NamePattern(), NameRule),
            Text(host, "address", AddressPattern(), AddressRule)
        );
        var roles = host.Find("roles") is { } given ? RolesOf(given) : [];
        var own = Options(host);
        var options = own.UnionBy(shared, each => each.Key).ToDictionary();
        if (vip is not null && roles.Contains(HostSpec.Server))
            options["vip"] = new([vip]);
        return ssh is null
            ? null
            : new(host.Place, ssh, roles)
            {
                Name = name,
                Address = address,
                Options = options,
                OwnOptionNames = [.. own.Keys],
            };
    }

    List<string> RolesOf(Node node)
    {
        List<string> roles = [];
        foreach (var item in node is SequenceNode { Items: [_, ..] items } ? items : [node])
        {
            if (item is ScalarNode role && Roles.Contains(role.Text))
                roles.Add(role.Text);
            else
                Report(
                    item.Place,
                    "roles",
                    $"expected one or more of [server, agent, ingress], found {item.Described}"
                );
        }

        if (Roles.Except(roles).SequenceEqual([HostSpec.Server]))
            Report(node.Place, "roles", "only a server can be both agent and ingress");
        return [.. Roles.Intersect(roles)];
    }

    Dictionary<string, Setting> Options(MappingNode parent)
    {
        Dictionary<string, Setting> options = [];
        var node = parent.Find("options");
        if (node is not (null or MappingNode or ScalarNode { Kind: ScalarKind.Null }))
            Report(node.Place, "options", $"expected a mapping, found {node.Described}");
        foreach (var entry in (node as MappingNode)?.Entries ?? [])
        {
            var setting = Setting.Of(entry);
            var problem = entry.Key switch
            {
                "name" => "set the host's `name` instead",
                "advertise" => "set the host's `address` instead",
                "agent" or "ingress" => "set the host's `roles` instead",
                "vip" => "set `vip` at the top of the file instead",
                "join" or "token" or "token-file" => "is set automatically",
                _ when !NamePattern().IsMatch(entry.Key) => "expected an option of orchd without its leading dashes",
                _ when setting is null || entry.Value is ScalarNode { Kind: ScalarKind.Null } =>
                    "expected a value or a list of values",
                _ when setting.Text.Any(char.IsControl) => "must be one line",
                _ => null,
            };
            if (problem is not null)
                Report(entry.Place, $"options.{entry.Key}", problem);
            else
                options[entry.Key] = setting!; // null is a problem
        }

        return options;
    }

    string? Text(MappingNode parent, string key, Regex pattern, string expected)
    {
        var node = parent.Find(key);
        if (node is ScalarNode { Kind: not ScalarKind.Null } scalar && pattern.IsMatch(scalar.Text))
            return scalar.Text;
        if (node is not null)
            Report(node.Place, key, $"expected {expected}; found {node.Described}");
        return null;
    }

    void CheckKeys(MappingNode node, string[] required, string[] optional)
    {
        string[] known = [.. required, .. optional];
        foreach (var entry in node.Entries.Where(each => !known.Contains(each.Key)))
        {
            var hint = Spelling.Nearest(entry.Key, known) is { } near
                ? $"did you mean {near}?"
                : $"use {string.Join(", ", known)}";
            Report(entry.Place, entry.Key, $"unknown field; {hint}");
        }

        foreach (var key in required.Where(key => node.Find(key) is null))
            Report(node.Place, key, "is required");
    }

    void CheckUnique(List<HostSpec> hosts, string key, Func<HostSpec, string?> value)
    {
        foreach (var same in hosts.GroupBy(value).Where(same => same.Key is not null && same.Count() > 1))
            Report(same.Last().Place, key, $"{same.Key} is already used at line {same.First().Place.Line}");
    }

    void Report(Place place, string path, string message) => _problems.Add(new(place, path, message));

    [GeneratedRegex(@"\A[a-z0-9]([-a-z0-9.]{0,62}[a-z0-9])?\z")]
    internal static partial Regex NamePattern();

    [GeneratedRegex(@"\A(?!127\.|0\.)((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])(\.(?!\z)|\z)){4}\z")]
    internal static partial Regex AddressPattern();

    // No leading dash and no shell syntax, since a ProxyCommand expands it. ssh does not understand HOST:PORT.
    [GeneratedRegex(@"\A(?![^:]*:[0-9]+\z)(ssh://)?(\w[-\w.]*@)*[\w\[][-\w.:\]]*\z")]
    private static partial Regex DestinationPattern();
}
