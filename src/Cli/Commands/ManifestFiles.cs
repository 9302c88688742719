using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Manifests;

namespace Orchestrator.Cli.Commands;

/// <summary>Finds the files that -f means: files, directories, standard input.</summary>
static class ManifestFiles
{
    static readonly string[] Endings = [".yaml", ".yml", ".json"];

    /// <exception cref="CliException">A path is not there, or a directory holds no manifest.</exception>
    public static IReadOnlyList<ManifestFile> Read(IReadOnlyList<string> paths, bool recursive)
    {
        var files = new List<ManifestFile>();
        foreach (var path in paths)
        {
            if (path == "-") files.Add(new ManifestFile("stdin", Console.In.ReadToEnd()));
            else if (File.Exists(path)) files.Add(new ManifestFile(path, File.ReadAllText(path)));
            else if (Directory.Exists(path)) files.AddRange(Below(path, recursive));
            else throw new CliException($"{path} does not exist");
        }

        return files;
    }

    static IEnumerable<ManifestFile> Below(string directory, bool recursive)
    {
        var found = Directory.EnumerateFiles(directory, "*", recursive ? SearchOption.AllDirectories : SearchOption.TopDirectoryOnly)
            .Where(file => Endings.Contains(Path.GetExtension(file), StringComparer.OrdinalIgnoreCase))
            .Order(StringComparer.Ordinal)
            .ToList();
        return found.Count > 0
            ? found.Select(file => new ManifestFile(file, File.ReadAllText(file)))
            : throw new CliException($"{directory} contains no .yaml, .yml or .json file");
    }

    /// <summary>What the files say, or every problem on standard error and null.</summary>
    /// <exception cref="CliException">An object names another namespace than the command line.</exception>
    public static async Task<ManifestSet?> CheckedAsync(IReadOnlyList<string> paths, bool recursive, SharedOptions shared, ParseResult parsed, CancellationToken token)
    {
        var set = ManifestReader.Read(Read(paths, recursive), shared.Namespace(parsed), () => KindDiscovery.Kinds);
        // Whether a kind is unknown or left out depends on the cluster's definitions.
        if (KindDiscovery.Failure is { } why && set.Problems.Concat(set.Warnings).Any(each => each.Path.EndsWith("kind", StringComparison.Ordinal))) await Console.Error.WriteLineAsync($"Warning: custom kinds can't be looked up: {why}");
        if (shared.GivenNamespace(parsed) is { } given && set.Objects.Select(each => each.Resource).FirstOrDefault(each => each.Namespace.Length > 0 && each.Namespace != given) is { } elsewhere)
            throw new CliException($"{elsewhere.Key} is in namespace {elsewhere.Namespace}, but -n is {given}; omit -n, or use -n {elsewhere.Namespace}");
        foreach (var warning in set.Warnings) await Console.Error.WriteLineAsync($"Warning: {warning}");
        foreach (var problem in set.Problems) await Console.Error.WriteLineAsync($"error: {problem}");
        return set.IsRight ? set : null;
    }
}
