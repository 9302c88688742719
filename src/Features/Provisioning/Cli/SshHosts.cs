using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts.Security;
using Orchestrator.Provisioning;

namespace Orchestrator.Cli.Commands.Administration.Hosts;

/// <summary>The commands of deploy/host.sh.</summary>
sealed class SshHosts(Ssh ssh, PackageDirectory? directory, TimeSpan inspectionTimeout) : IHosts
{
    readonly ConcurrentDictionary<string, (string DataDirectory, string Port)> _locations = [];

    public async Task<HostFacts> InspectAsync(HostSpec host)
    {
        // The host's own file says where a member's data is, and the cluster file where a new host's would be.
        var wanted = new HostConfig("").With(host.Options);
        var location = _locations.GetValueOrDefault(host.Ssh, (wanted.DataDirectory, wanted.Port));
        var facts = await InspectAsync(host, location);
        var configured = (facts.Config.DataDirectory, facts.Config.Port);
        if (configured == location)
            return facts;
        var actual = await InspectAsync(host, configured);
        if (actual is { Identity: null, HasStore: false })
            return facts;
        _locations[host.Ssh] = configured;
        return actual;
    }

    public async Task<string> InstallAsync(Host host, PackageSet packages, bool rollback = false)
    {
        var paths = packages.For(host).Select(each => each.File).ToList();
        var sums = directory!.ChecksumsOf(paths); // the packages are from there
        string[] arguments =
        [
            rollback ? "rollback" : "install",
            host is { IsMember: true, Facts.Version: not null } ? host.Spec.MainRole : "",
        ];
        return (
            await ssh.RunAsync(host.Spec.Ssh, arguments, new() { ["SHA256SUMS"] = Encoding.UTF8.GetBytes(sums) }, paths)
        ).Trim();
    }

    public async Task<IReadOnlyList<string>> CheckAsync(Host host, HostConfig config)
    {
        // The machine's checks need free ports, so they are for a host whose unit was never started.
        var roles = host.IsMember || host.Facts.Units.Count > 0 ? [] : host.Spec.Roles;
        string[] arguments =
        [
            "check",
            host.Spec.MainRole,
            string.Join(' ', host.Spec.IsServer ? [] : host.Spec.OwnOptionNames),
            .. roles,
        ];
        try
        {
            var output = await ssh.RunAsync(host.Spec.Ssh, arguments, FilesOf(config));
            return [.. output.Split('\n').Where(line => line.StartsWith("warn", StringComparison.OrdinalIgnoreCase))];
        }
        catch (CliException failure)
        {
            // orchd names lines of the generated file.
            var message = failure.Message;
            foreach (var (name, setting) in config.Managed.Concat(config.HandWritten))
            {
                var place = !config.Managed.ContainsKey(name)
                    ? $"{HostConfig.Path}:{host.Facts.Config[name]?.Line}"
                    : $"{host.Spec.Place.File}:{(host.Spec.Options.GetValueOrDefault(name)?.Line is > 0 and var line ? line : host.Spec.Place.Line)}";
                message = message.Replace($"desired.yaml:{setting.Line}:", $"{place}:", StringComparison.Ordinal);
            }

            throw new CliException(message);
        }
    }

    public Task ConfigureAsync(Host host, HostConfig config, string? joinToken, bool restart)
    {
        var files = FilesOf(config);
        List<string> arguments = ["configure", host.Spec.MainRole];
        if (!restart)
            arguments.Add("--no-restart");
        if (joinToken is not null)
        {
            files["token"] = Encoding.UTF8.GetBytes(joinToken);
            arguments.AddRange("--token-file", "token");
        }

        return ssh.RunAsync(host.Spec.Ssh, arguments, files);
    }

    public async Task RebootAsync(Host host)
    {
        try
        {
            await ssh.RunAsync(host.Spec.Ssh, ["reboot"]);
        }
        catch (SshDisconnectedException)
        {
            // The shutdown may end the session first. The boot id tells whether it happened.
        }
    }

    /// <summary>The digests of the certificates in a PEM text.</summary>
    public static List<string> DigestsOf(string pem)
    {
        X509Certificate2Collection roots = [];
        roots.ImportFromPem(pem);
        return [.. roots.Select(Credential.Digest)];
    }

    static Dictionary<string, byte[]> FilesOf(HostConfig config) =>
        new() { ["desired.yaml"] = Encoding.UTF8.GetBytes(config.Text) };

    async Task<HostFacts> InspectAsync(HostSpec host, (string DataDirectory, string Port) location)
    {
        var output = await ssh.RunAsync(
            host.Ssh,
            ["facts", location.DataDirectory, location.Port],
            timeout: inspectionTimeout
        );
        var facts = output.Split('\n').Select(line => line.Split('=', 2)).ToLookup(pair => pair[0], pair => pair[^1]);
        var packages = facts["package"]
            .Select(line => line.Split(' '))
            .Where(fields => fields is [_, not ("not-installed" or "config-files"), _])
            .ToList();
        var version = packages.Find(fields => fields[0] == "orchd")?[2];
        return new()
        {
            HostName = Text("hostname"),
            BootId = Text("boot-id"),
            Architecture = Text("architecture"),
            Addresses = Text("addresses").Split(' ', StringSplitOptions.RemoveEmptyEntries),
            SshAddress = Text("ssh-address"),
            Version = version,
            IsInstalled =
                packages.Count(fields => fields[1] == "installed" && fields[2] == version) == PackageSet.Names.Count,
            IsUnpackaged = version is null && Text("program").Length > 0,
            Config = new(Encoding.UTF8.GetString(Convert.FromBase64String(Text("config")))),
            Identity = facts.Contains("member") ? IdentityOf(Text("certificate"), Text("roots")) : null,
            HasStore = Text("store").Length > 0,
            Units = [.. facts["enabled"].Union(facts["active"])],
            IsEnabled = facts["enabled"].Contains(host.MainRole),
            IsActive = facts["active"].Contains(host.MainRole),
            NeedsRestart = facts.Contains("needs-restart"),
            HealthFailure = facts["unhealthy"].FirstOrDefault(),
        };

        string Text(string name) => string.Join('\n', facts[name]);
    }

    static HostIdentity IdentityOf(string pem, string roots)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            var identity = Identity.Of(certificate)
                ?? throw new CliException("its pki/node.pem is not a cluster's certificate");
            return new(identity.Name, Identity.WordOf(identity.Purpose), DigestsOf(roots), identity.Incarnation);
        }
        catch (CryptographicException damage)
        {
            throw new CliException($"the certificates in its data directory are damaged: {damage.Message}");
        }
    }
}
