using System.Text.Json;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Connection;

/// <summary>
/// Where the clusters that a person works with are kept: where ORCH_CONFIG says, or in <c>~/.config/orch/config.json</c>. Without either, root on a server's machine works with
/// that server's cluster.
/// </summary>
static class ConfigFile
{
    /// <summary>What a server writes into the data directory that is the default.</summary>
    public const string OfThisMachine = "/var/lib/orchd/admin.json";

    public static string Path { get; } = Environment.GetEnvironmentVariable("ORCH_CONFIG")
        ?? System.IO.Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify), "orch", "config.json");

    /// <exception cref="CliException">The file is there and can't be read.</exception>
    public static Contexts Read() => File.Exists(Path) ? Read(Path) : new Contexts();

    /// <summary>The context of a name; for null the current one, or that of this machine's own server. Null when there is none at all.</summary>
    /// <exception cref="CliException">There is no such context, or the file can't be read.</exception>
    public static Context? Find(string? name)
    {
        var contexts = File.Exists(Path) ? Read(Path, name) : new Contexts();
        name ??= contexts.CurrentContext;
        if (name is null) return Environment.GetEnvironmentVariable("ORCH_CONFIG") is null && OperatingSystem.IsLinux() && CanRead(OfThisMachine) && Current(Read(OfThisMachine)) is { } local ? local with { Namespace = contexts.LocalNamespace ?? local.Namespace } : null;
        return contexts.ByName.TryGetValue(name, out var context) ? context : throw new CliException($"context {name} not found in {Path}; `orch config get-contexts` lists them");
    }

    /// <summary>
    /// The context of the first file in $KUBECONFIG, if that is for a cluster of ours and orch has no context of its own. Otherwise root on a server would act as admin while
    /// kubectl acts as another user.
    /// </summary>
    public static Context? FromKubeconfigVariable()
    {
        if (Environment.GetEnvironmentVariable("ORCH_CONFIG") is not null || Environment.GetEnvironmentVariable("KUBECONFIG")?.Split(System.IO.Path.PathSeparator)[0] is not { Length: > 0 } path) return null;
        return Read().CurrentContext is null && CanRead(path) && AsKubeconfig(File.ReadAllText(path))?.IsForOrchestrator() == true ? Current(Read(path)) : null;
    }

    /// <summary>Whether ORCH_CONFIG names a kubeconfig, which orch only reads.</summary>
    public static bool IsKubeconfig => File.Exists(Path) && AsKubeconfig(File.ReadAllText(Path)) is not null;

    public static void Write(Contexts contexts)
    {
        if (IsKubeconfig) throw new CliException($"{Path} is a kubeconfig; change it with `kubectl config`");
        Directory.CreateDirectory(System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(Path)) ?? ".");
        contexts.Write(Path);
    }

    static Kubeconfig? AsKubeconfig(string text)
    {
        try
        {
            return text.Contains("clusters", StringComparison.Ordinal) && Kubeconfig.Parse(text) is { HasClusters: true } config ? config : null;
        }
        catch (FormatException)
        {
            return null; // Read reports it
        }
    }

    public static Context? Current(Contexts contexts) => contexts.CurrentContext is { } name ? contexts.ByName.GetValueOrDefault(name) : null;

    static bool CanRead(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            return true;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            return false; // no server here, or not for this person
        }
    }

    /// <exception cref="CliException">It can't be read.</exception>
    /// <param name="name">The context to take from a kubeconfig; null for its current one.</param>
    public static Contexts Read(string path, string? name = null)
    {
        try
        {
            var text = File.ReadAllText(path);
            if (!text.Contains("clusters", StringComparison.Ordinal) || (text.TrimStart().StartsWith('{') && AsKubeconfig(text) is null)) return Contexts.Parse(text);
            var config = Kubeconfig.Parse(text);
            name ??= config.CurrentContext ?? throw new FormatException("it has no current-context; name one with --context");
            return new Contexts { CurrentContext = name, ByName = new Dictionary<string, Context> { [name] = config.ReadContext(name, System.IO.Path.GetDirectoryName(path) ?? ".") } };
        }
        catch (FormatException failure)
        {
            throw new CliException($"kubeconfig {path}: {failure.Message}");
        }
        catch (JsonException failure)
        {
            throw new CliException($"{path} is damaged: {failure.Message}");
        }
        catch (UnauthorizedAccessException)
        {
            throw new CliException($"permission denied for {path}; run as its owner, or set ORCH_CONFIG to another file");
        }
    }
}
