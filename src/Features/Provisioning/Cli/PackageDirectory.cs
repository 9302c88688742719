using System.Security.Cryptography;
using Orchestrator.Cli.Connection;
using Orchestrator.Provisioning;

namespace Orchestrator.Cli.Commands.Administration.Hosts;

/// <summary>The directory of --packages, verified against its SHA256SUMS.</summary>
sealed class PackageDirectory
{
    /// <summary>A package starts with its control archive, which in ours takes about 10 KiB.</summary>
    const int HeadBytes = 128 << 10;

    /// <summary>By path.</summary>
    readonly SortedDictionary<string, string> _checksums = new(StringComparer.Ordinal);

    public PackageDirectory(string directory)
    {
        var sums = Path.Combine(directory, "SHA256SUMS");
        if (!File.Exists(sums))
            throw new CliException(
                $"{sums} does not exist; --packages takes a directory as `./build.sh package` makes it"
            );
        var listed = File.ReadLines(sums)
            .Select(line => line.Split(' ', 2))
            .ToLookup(pair => Path.GetFileName(pair[^1].Trim(' ', '*')), pair => pair[0]);
        foreach (var path in PackageSet.Names.SelectMany(name => Directory.GetFiles(directory, $"{name}_*.deb")))
        {
            using var file = File.OpenRead(path);
            _checksums[path] = Convert.ToHexStringLower(SHA256.HashData(file));
            if (!listed[Path.GetFileName(path)].Contains(_checksums[path], StringComparer.OrdinalIgnoreCase))
                throw new CliException($"{path} does not match a checksum in {sums}");
        }

        if (_checksums.Count == 0)
            throw new CliException($"{directory} has no packages, such as orchd_VERSION_amd64.deb");
    }

    public string ChecksumsOf(IEnumerable<string> paths) =>
        string.Concat(paths.Select(path => $"{_checksums[path]}  {Path.GetFileName(path)}\n"));

    /// <summary>A host's dpkg reads the control files, since this machine may have neither dpkg nor xz.</summary>
    public async Task<PackageSet> DescribeAsync(Ssh ssh, Inventory inventory)
    {
        var host = inventory.Hosts.FirstOrDefault(each => each.Facts.Architecture.Length > 0)
            ?? throw new CliException("no host has dpkg; run install.sh from the archive on each, and omit --packages");
        var paths = _checksums.Keys.ToList();
        var output = await ssh.RunAsync(
            host.Spec.Ssh,
            ["describe", .. paths.Select(path => Path.GetFileName(path))],
            paths.ToDictionary(path => Path.GetFileName(path), HeadOf)
        );
        List<Package> packages =
        [
            .. paths.Zip(output.Split('\n'), (path, line) =>
                line.Split(' ') is [var name, var version, var architecture]
                    ? new Package(path, name, version, architecture)
                    : throw new CliException($"{path} is not a Debian package")
            ),
        ];
        return packages.Select(each => each.Version).Distinct().ToList() is [_, _, ..] versions
            ? throw new CliException(
                $"--packages has several versions: {string.Join(", ", versions)}; keep each in its own directory"
            )
            : new(packages);
    }

    static byte[] HeadOf(string path)
    {
        using var reader = new BinaryReader(File.OpenRead(path));
        return reader.ReadBytes(HeadBytes);
    }
}
