using Orchestrator.Model.Nodes;

namespace Orchestrator.Provisioning;

/// <summary>The options that <c>orch cluster up</c> adds for machines that meet on the internet.</summary>
static class InternetDefaults
{
    const string BindAddress = "bind-address";

    /// <summary>Only a new host turns encryption on: running the same file again changes nothing.</summary>
    public static Inventory Apply(Inventory inventory, PackageSet? packages)
    {
        var hosts = inventory.Hosts;
        if (
            hosts.Any(host =>
                ((host.IsMember ? null : packages?.Version) ?? host.Facts.Version) is ['0', '.', '1' or '2', '.', ..]
            )
        )
            return inventory; // those releases reject the options
        var isChosen = hosts.Any(host => host.Spec.IsServer && Chosen(host, PodEncryption.Option) is not null);
        var encrypts =
            !isChosen
            && hosts.Any(host =>
                (!host.IsMember && IsExposed(host))
                || (host.Spec.IsServer && IsWireGuard(host.Facts.Config[PodEncryption.Option]))
            );
        return inventory with { Hosts = [.. hosts.Select(host => WithOptions(host, encrypts))] };
    }

    /// <param name="inventory">After <see cref="Apply"/>.</param>
    public static IEnumerable<string> Warnings(Inventory inventory)
    {
        var modes = inventory
            .Hosts.Where(host => host.Spec.IsServer)
            .Select(host => Chosen(host, PodEncryption.Option))
            .ToList();
        if (inventory.Hosts.FirstOrDefault(IsExposed) is not { } exposed)
            yield break;
        if (modes.TrueForAll(mode => mode is null))
            yield return $"pod traffic to {exposed.Name} crosses the internet in cleartext; set the option `{PodEncryption.Option}` to {PodEncryption.WireGuard} (from 0.3 on) or {PodEncryption.None}";
        else if (modes.Exists(IsWireGuard) && inventory.Hosts.Any(host => !host.IsMember))
            yield return $"pod traffic is encrypted with WireGuard; open UDP port {PodEncryption.Port} between the hosts";
    }

    public static bool IsBehindNat(Host host) => Chosen(host, "behind-nat")?.IsTrue == true;

    public static string LocalAddress(Host host) => Chosen(host, BindAddress)?.Text ?? host.Address;

    static Host WithOptions(Host host, bool encrypts)
    {
        var (options, managed) = (host.Spec.Options.ToDictionary(), host.Facts.Config.Managed);

        // An agent needs it only for `orchd check`, which is not worth a restart.
        if (encrypts && (host.Spec.IsServer || !host.IsMember || managed.ContainsKey(PodEncryption.Option)))
            Add(PodEncryption.Option, PodEncryption.WireGuard);
        if (host.IsMember && managed.TryGetValue(BindAddress, out var kept))
            Add(BindAddress, kept.Text);
        else if (
            !host.IsMember
            && PublicAddresses.Contains(host.Address)
            && !host.Facts.Addresses.Contains(host.Address)
            && !PublicAddresses.Contains(host.Facts.SshAddress)
        )
            Add(BindAddress, host.Facts.SshAddress);
        return options.Count == host.Spec.Options.Count
            ? host
            : host with
            {
                Spec = host.Spec with { Options = options },
            };

        void Add(string name, string value)
        {
            if (Chosen(host, name) is null)
                options[name] = new([value]);
        }
    }

    static Setting? Chosen(Host host, string option) =>
        host.Spec.Options.GetValueOrDefault(option) ?? host.Facts.Config.HandWritten.GetValueOrDefault(option);

    static bool IsWireGuard(Setting? setting) => setting?.Text == PodEncryption.WireGuard;

    static bool IsExposed(Host host) => PublicAddresses.Contains(host.Address) || IsBehindNat(host);
}
