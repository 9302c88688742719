namespace Orchestrator.Provisioning;

/// <summary>The configuration that the cluster file asks of a host.</summary>
static class DesiredConfig
{
    public const string Join = "join";

    const string TokenFile = "token-file";
    const string TokenPath = "/etc/orchd/token";

    static readonly string[] ExtraRoles = [HostSpec.Agent, HostSpec.Ingress];

    /// <summary>With their defaults. A change would cut a member off from its data, its pods or its peers.</summary>
    static readonly (string Name, string Default)[] Immutable =
    [
        ("data-dir", HostConfig.DefaultDataDirectory),
        ("port", HostConfig.DefaultPort),
        ("run-dir", "/run/orchd"),
        ("cgroup-root", "/orch"),
    ];

    /// <param name="servers">Where a new host joins; none for the one that creates the cluster.</param>
    public static HostConfig Of(Host host, IReadOnlyList<string> servers)
    {
        var (current, settings) = (host.Facts.Config, Requested(host));
        if (host.IsMember)
        {
            foreach (
                var (name, setting) in current.Managed.Where(each =>
                    each.Key is "name" or "advertise" or Join or TokenFile
                )
            )
                settings[name] = setting;
        }

        // An adopted host's `join`, or its lack, is the operator's choice.
        if (servers.Count > 0 && (!host.IsMember || current.Managed.ContainsKey("name")))
        {
            settings.TryAdd(Join, new([string.Join(',', servers)]));
            if (!host.IsMember)
                settings[TokenFile] = new([TokenPath]);
        }

        return current.With(settings);
    }

    public static IEnumerable<string> Problems(Host host, HostConfig desired)
    {
        var (current, requested) = (host.Facts.Config, Requested(host));
        foreach (var (name, written) in current.HandWritten)
        {
            var differs = name switch
            {
                HostSpec.Agent or HostSpec.Ingress => host.Spec.IsServer
                    && written.IsTrue != host.Spec.Roles.Contains(name),
                "token" or TokenFile => !host.IsMember && written.Text != TokenPath,
                _ => requested.TryGetValue(name, out var setting) && !setting.SameAs(written),
            };
            if (differs)
                yield return $"{HostConfig.Path}:{written.Line} sets {name} differently; delete that line, or make the cluster file agree";
        }

        if (desired.Problems.Count > current.Problems.Count)
            yield return $"can't add options to {HostConfig.Path}; write it as one `name: value` per line";
        foreach (var (name, fallback) in host.IsMember ? Immutable : [])
        {
            if ((current[name]?.Text ?? fallback) is var value && value != (desired[name]?.Text ?? fallback))
                yield return $"{name} is {value}, and can't change after the machine has joined";
        }
    }

    static Dictionary<string, Setting> Requested(Host host)
    {
        var settings = host.Spec.Options.ToDictionary();
        foreach (var role in host.Spec.IsServer ? host.Spec.Roles.Intersect(ExtraRoles) : [])
            settings[role] = new(["true"]);
        if (!host.IsMember)
            (settings["name"], settings["advertise"]) = (new([host.Name]), new([host.Address]));
        return settings;
    }
}
