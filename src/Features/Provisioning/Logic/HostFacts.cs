namespace Orchestrator.Provisioning;

/// <summary>What an inspection over SSH found on a machine.</summary>
public sealed record HostFacts
{
    public required string HostName { get; init; }

    public required string BootId { get; init; }

    /// <summary>As dpkg names it; empty without dpkg.</summary>
    public required string Architecture { get; init; }

    public required IReadOnlyList<string> Addresses { get; init; }

    /// <summary>The address at which sshd was reached.</summary>
    public string SshAddress { get; init; } = "";

    /// <summary>The version of the package orchd, also of a half-installed one; null without it.</summary>
    public string? Version { get; init; }

    /// <summary>All packages are configured and have that version.</summary>
    public bool IsInstalled { get; init; }

    /// <summary>orchd is there without a package, as from the archive.</summary>
    public bool IsUnpackaged { get; init; }

    public HostConfig Config { get; init; } = new("");

    /// <summary>Null until it has created or joined a cluster.</summary>
    public HostIdentity? Identity { get; init; }

    public bool HasStore { get; init; }

    /// <summary>The roles whose systemd units are enabled or active.</summary>
    public IReadOnlyList<string> Units { get; init; } = [];

    public bool IsEnabled { get; init; }

    public bool IsActive { get; init; }

    /// <summary>The configuration was replaced, and orchd has not started with it yet.</summary>
    public bool NeedsRestart { get; init; }

    /// <summary>Why orchd's health endpoints fail; null if they pass.</summary>
    public string? HealthFailure { get; init; }

    public string? Failure => IsActive ? HealthFailure : "orchd is not running";
}

/// <summary>From a machine's certificate.</summary>
/// <param name="Roots">Digests of the CAs that it trusts; two during a rotation.</param>
/// <param name="Incarnation">Tells a restored cluster from its original, which has the same CA.</param>
public sealed record HostIdentity(string Name, string Role, IReadOnlyList<string> Roots, string Incarnation = "");

/// <summary>An entry of the cluster file and the machine behind it.</summary>
public sealed record Host(HostSpec Spec, HostFacts Facts)
{
    public string Name =>
        Spec.Name
        ?? Facts.Identity?.Name
        ?? Facts.Config["name"]?.Text
        ?? Facts.HostName.Split('.')[0].ToLowerInvariant();

    public string Address => Spec.Address ?? Facts.Config["advertise"]?.Text ?? Facts.SshAddress;

    public string Port => Spec.Options.GetValueOrDefault("port")?.Text ?? Facts.Config.Port;

    public string Endpoint => $"{Address}:{Port}";

    public bool IsMember => Facts.Identity is not null;

    public bool Has(string version) => Facts.IsInstalled && Facts.Version == version;

    internal string Problem(string message) => $"{Spec.Place}: {Name}: {message}";
}
